"""Writes to this host's server on an open HTTP connection, one request at a time, for as long as a file exists.

    writer.py syncnet|etcd FILE TOKEN PAUSE_SECONDS

Prints the number of writes and their latency. Exits with 1 if one has failed.
"""

import collections
import http.client
import os
import socket
import statistics
import sys
import time

# Both servers report a failure sooner.
TIMEOUT = 10


def write(connection, request):
    """Returns why the request failed, or None."""
    try:
        connection.request("POST", *request)
        response = connection.getresponse()
        response.read()
        return None if response.status == 200 else f"status {response.status}"
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        return str(error)


def main(system, path, token, pause):
    if system == "etcd":
        connection = http.client.HTTPConnection("127.0.0.1", 2379, timeout=TIMEOUT)
        request = "/v3/kv/put", b'{"key": "a2V5", "value": "YSBzaG9ydCBtZXNzYWdl"}'
    else:
        connection = http.client.HTTPSConnection(f"{socket.gethostname()}.example.org", timeout=TIMEOUT)
        request = "/links", b"a short message", {"Authorization": f"Bearer {token}"}
    connection.connect()
    times, errors = [], collections.Counter()
    while not times or os.path.exists(path):
        start = time.monotonic()
        if error := write(connection, request):
            errors[error] += 1
        times.append((time.monotonic() - start) * 1000)
        time.sleep(float(pause))
    failed = ", ".join(f"{count} failed ({error})" for error, count in errors.items()) or "0 failed"
    print(f"{len(times)} writes, {failed}, median {statistics.median(times):.0f} ms, longest {max(times):.0f} ms")
    sys.exit(1 if errors else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
