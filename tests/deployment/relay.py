"""Relays IP packets between TUN devices, over emulated links whose settings can change at any time.

    relay.py serve SOCKET HOST=NETWORK...     Create a device named HOST for each /16 network, and relay.
    relay.py link SOCKET A B [KEY=VALUE...]   Change the links between A and B, and print them. Either can be "all".

Each pair of hosts has its own link, with a separate queue in each direction. "reset" in place of the settings
restores the defaults.
"""

import dataclasses
import fcntl
import heapq
import itertools
import math
import os
import random
import select
import socket
import struct
import sys
import time

# From linux/if_tun.h
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
PACKET_BYTES_MAX = 65535
# Packets to read from one device before those that are due are delivered.
BATCH = 32


@dataclasses.dataclass
class Settings:
    delay: float = 15  # milliseconds, one way
    jitter: float = 0  # the most milliseconds that are added to the delay, without reordering packets
    loss: float = 0  # percent of the packets
    rate: float = 100_000  # kbit/s; 0 is unlimited
    queue: float = 100  # milliseconds that a packet may wait for the link
    shared: float = 0  # 1 uses the sender's uplink: one queue for all its links that have this setting
    mtu: float = 1500  # bytes; larger packets are dropped without an ICMP error
    up: float = 1  # 0 drops everything
    period: float = 6000  # milliseconds between the starts of two cuts or stalls
    cut: float = 0  # milliseconds of each period in which packets are dropped
    stall: float = 0  # milliseconds of each period in which packets are held back


@dataclasses.dataclass
class Queue:
    busy_until: float = 0


class Link:
    """One direction between two hosts."""

    def __init__(self, uplink):
        self.settings = Settings()
        self.queue = Queue()
        self.uplink = uplink
        self.last_arrival = 0.0

    def admit(self, now, size):
        """Returns when a packet of this size arrives, or None if it is dropped."""
        settings = self.settings
        queue = self.uplink if settings.shared else self.queue
        start = max(now, queue.busy_until)
        phase = now * 1000 % (settings.period or math.inf)
        if not settings.up or phase < settings.cut or size > settings.mtu or start - now > settings.queue / 1000:
            return None
        queue.busy_until = start + (size * 8 / (settings.rate * 1000) if settings.rate else 0)
        if random.random() * 100 < settings.loss:
            return None
        delay = settings.delay + random.uniform(0, settings.jitter) + max(0, settings.stall - phase)
        self.last_arrival = max(self.last_arrival, queue.busy_until + delay / 1000)
        return self.last_arrival


def create_device(name):
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return device


def parse_setting(text):
    key, _, value = text.partition("=")
    keys = [field.name for field in dataclasses.fields(Settings)]
    if key not in keys:
        raise ValueError(f"unknown setting {key}: use {', '.join(keys)}")
    if not 0 <= float(value) < math.inf:
        raise ValueError(f"{text} is out of range")
    return key, float(value)


class Relay:
    def __init__(self, networks):
        self.devices = {host: create_device(host) for host in networks}
        self.routes = {socket.inet_aton(network)[:2]: host for host, network in networks.items()}
        uplinks = {host: Queue() for host in networks}
        self.links = {pair: Link(uplinks[pair[0]]) for pair in itertools.permutations(networks, 2)}
        # A heap of (arrival time, sequence number, device, packet).
        self.in_flight = []
        self.sequence = itertools.count()

    def receive(self, source):
        for _ in range(BATCH):
            try:
                packet = os.read(self.devices[source], PACKET_BYTES_MAX)
            except BlockingIOError:
                return
            destination = self.routes.get(packet[16:18]) if packet[0] >> 4 == 4 else None
            link = self.links.get((source, destination))
            arrival = link and link.admit(time.monotonic(), len(packet))
            if arrival:
                heapq.heappush(self.in_flight, (arrival, next(self.sequence), self.devices[destination], packet))

    def deliver(self):
        """Delivers the packets that are due. Returns the seconds until the next one, or None."""
        while self.in_flight:
            wait = self.in_flight[0][0] - time.monotonic()
            if wait > 0:
                return wait
            _, _, device, packet = heapq.heappop(self.in_flight)
            try:
                os.write(device, packet)
            except OSError:
                pass  # The device is down.
        return None

    def configure(self, a, b, *assignments):
        """Changes both directions of the selected links. Returns their settings, one link per line."""
        changes = vars(Settings()) if assignments == ("reset",) else dict(map(parse_setting, assignments))
        selected = [(x, y) for x, y in self.links if a in (x, "all") and b in (y, "all")]
        if not selected:
            raise ValueError(f"no link between {a} and {b}: the hosts are {', '.join(self.devices)}")
        lines = []
        for x, y in sorted({tuple(sorted(pair)) for pair in selected}):
            settings = dataclasses.replace(self.links[x, y].settings, **changes)
            self.links[x, y].settings = self.links[y, x].settings = settings
            lines.append(" ".join([x, y, *(f"{key}={value:.10g}" for key, value in vars(settings).items())]))
        return "\n".join(lines)


def serve(path, *hosts):
    relay = Relay(dict(host.split("=") for host in hosts))
    sources = {device: host for host, device in relay.devices.items()}
    control = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    control.bind(path)
    while True:
        for ready in select.select([control, *sources], [], [], relay.deliver())[0]:
            if ready is not control:
                relay.receive(sources[ready])
                continue
            request, client = control.recvfrom(PACKET_BYTES_MAX)
            try:
                response = relay.configure(*request.decode().split("\0"))
            except ValueError as error:
                response = f"error: {error}"
            control.sendto(response.encode(), client)


def change_link(path, a, b, *assignments):
    control = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    control.bind("")  # Linux chooses an address, which the response needs.
    control.settimeout(10)
    control.sendto("\0".join([a, b, *assignments]).encode(), path)
    response = control.recv(PACKET_BYTES_MAX).decode()
    if response.startswith("error: "):
        sys.exit(response)
    print(response)


if __name__ == "__main__":
    {"serve": serve, "link": change_link}[sys.argv[1]](*sys.argv[2:])
