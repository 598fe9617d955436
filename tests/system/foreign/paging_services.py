#!/usr/bin/env python3
"""Mock of PagerDuty, Pushover, Twilio and Telegram. Usage: paging_services.py HOST PORT [CERT KEY]

GET /state lists the pages and the rejected requests in order of arrival. A page's `requests` counts the request that
opened it and each one applied to it while it was open. Overlong text is rejected, never truncated. Error texts are the
mock's own. Throttling, expiry, markup, query parameters and multipart or chunked bodies are not modelled.
"""
import base64
import json
import re
import ssl
import sys
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlencode

PAGERDUTY_KEYS = ("0123456789abcdef0123456789abcdef", "fedcba9876543210fedcba9876543210")
PUSHOVER_TOKEN = "aFakeToken01234567890123456789"
PUSHOVER_USERS = ("uFakeAlice01234567890123456789", "uFakeBobby01234567890123456789")
TWILIO_SID = "AC00000000000000000000000000000001"
TWILIO_TOKEN = "00112233445566778899aabbccddeeff"
TWILIO_FROM = "+12025550100"
TELEGRAM_TOKEN = "123456789:AAFake-Token_0123456789012345678901"
TELEGRAM_CHATS = ("111111111", "222222222", "-1001234567890", "@oncall_channel")

# Recipients that get a reply which denies delivery.
PUSHOVER_WITHOUT_DEVICES = "uFakeNoDevice01234567890123456"
TWILIO_UNSUBSCRIBED, TWILIO_FAILING = "+12025550166", "+12025550177"
TELEGRAM_UPGRADED = "-333333333"

JSON, FORM = "application/json", "application/x-www-form-urlencoded"
WEB_URL = r"https?://[^\s/]+\S*"
TIMESTAMP = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)?"
lock = threading.Lock()
pages, rejected = [], []
incidents = {}  # (routing key, dedup key) -> unresolved page


class Refusal(Exception):
    """Carries the reason, the HTTP status, Twilio's error code and further fields of the reply."""


def require(condition, reason, status=400, code=20001, **fields):
    if not condition:
        raise Refusal(reason, status, code, fields)


def matches(pattern, value):
    return isinstance(value, str) and re.fullmatch(pattern, value, re.ASCII)


def utf16_length(text):
    return len(text.encode("utf-16-le")) // 2


def string(fields, name, limit=sys.maxsize, required=False):
    value = "" if fields.get(name) is None else fields[name]
    require(isinstance(value, str), f"{name} is not a string")
    require(value.strip() or not required, f"{name} is missing or blank")
    require(len(value) <= limit, f"{name} is longer than {limit} characters")
    return value


def parse(headers, body, *types):
    require(headers.get_content_type() in types, "the content type must be " + " or ".join(types))
    try:
        if headers.get_content_type() == FORM:
            return dict(parse_qsl(body.decode(), keep_blank_values=True, errors="strict"))
        fields = json.loads(body.decode())
        json.dumps(fields, ensure_ascii=False, allow_nan=False).encode()  # Fails on NaN and lone surrogates.
    except ValueError as error:
        require(False, f"malformed body: {error}")
    require(isinstance(fields, dict), "the body is not an object")
    return fields


def parameters(headers, body):
    """Reads a form or its JSON equivalent, in which 2 and "2" mean the same."""
    fields = parse(headers, body, FORM, JSON)
    return {k: v if isinstance(v, str) else json.dumps(v) for k, v in fields.items() if v is not None}


def page(service, recipient, text, key="", url="", level="", state="sent"):
    pages.append(
        dict(service=service, recipient=recipient, key=key, text=text, url=url, level=level, state=state, requests=1)
    )
    return pages[-1]


# Source: docs/events-API-v2 in github.com/PagerDuty/developer-docs. Its "characters" are taken as code points.
# Alertmanager drops links with an empty href because they draw a 400.
def pagerduty(headers, body):
    require(len(body) <= 512_000, "the event is larger than 512 KB")
    event = parse(headers, body, JSON)
    routing, action = event.get("routing_key"), event.get("event_action")
    require(routing in PAGERDUTY_KEYS, "routing_key is invalid")
    require(action in ("trigger", "acknowledge", "resolve"), "event_action is invalid")
    key = string(event, "dedup_key", 255, required=action != "trigger") or uuid.uuid4().hex
    if action == "trigger":
        payload = event.get("payload")
        require(isinstance(payload, dict), "payload is not an object")
        summary = string(payload, "summary", 1024, required=True)
        for name in ("source", "component", "group", "class"):
            string(payload, name, required=name == "source")
        require(payload.get("severity") in ("critical", "error", "warning", "info"), "severity is invalid")
        require(payload.get("timestamp") is None or matches(TIMESTAMP, payload["timestamp"]), "timestamp is invalid")
        require(isinstance(payload.get("custom_details", {}), dict), "custom_details is not an object")
        for name, field, pattern in (("links", "href", WEB_URL), ("images", "src", r"https://\S+")):
            require(isinstance(event.get(name, []), list), f"{name} is not an array")
            for item in event.get(name, []):
                require(isinstance(item, dict) and matches(pattern, item.get(field)), f"{name}: {field} is invalid")
        url = string(event, "client_url")
        require(not url or matches(WEB_URL, url), "client_url is invalid")
        url = event["links"][0]["href"] if event.get("links") else url
    if incident := incidents.get((routing, key)):
        incident["requests"] += 1
        if action == "acknowledge":
            incident["state"] = "acknowledged"
        elif action == "resolve":
            incidents.pop((routing, key))["state"] = "resolved"
    elif action == "trigger":
        incidents[routing, key] = page("pagerduty", routing, summary, key, url, payload["severity"], "ringing")
    return 202, {"status": "success", "message": "Event processed", "dedup_key": key}


# Source: pushover.net/api, which counts code points. An empty optional field counts as absent.
def pushover(headers, body):
    fields = parameters(headers, body)
    require(fields.get("token") == PUSHOVER_TOKEN, "token is invalid", token="invalid")
    users = string(fields, "user").split(",")
    if users == [PUSHOVER_WITHOUT_DEVICES]:  # Source: client libraries.
        return 200, {"status": 1, "info": "no active devices to send to", "request": str(uuid.uuid4())}
    require(all(user in PUSHOVER_USERS for user in users), "user is invalid", user="invalid")
    message, title = string(fields, "message", 1024, required=True), string(fields, "title", 250)
    url = string(fields, "url", 512)
    require(not url or matches(r"[A-Za-z][A-Za-z0-9+.-]*:\S+", url), "url is invalid")
    string(fields, "url_title", 100)
    callback = string(fields, "callback")
    require(not callback or matches(WEB_URL, callback), "callback is invalid")
    priority = fields.get("priority") or "0"
    require(priority in ("-2", "-1", "0", "1", "2"), "priority is invalid")
    require(matches(r"([1-9]\d*)?", string(fields, "ttl")), "ttl is not a positive number")
    answer = {"status": 1, "request": str(uuid.uuid4())}
    if priority == "2":
        for name in ("expire", "retry"):
            require(matches(r"\d{1,9}", fields.get(name)), f"priority 2 needs {name} in seconds")
        require(int(fields["retry"]) >= 30, "retry is below 30 seconds")
        require(1 <= int(fields["expire"]) <= 10800, "expire is outside 1 to 10800 seconds")
        answer["receipt"] = uuid.uuid4().hex[:30]
    text = f"{title}\n{message}" if title else message
    for user in users:
        sent = page("pushover", user, text, string(fields, "tags"), url, priority)
        if priority == "2":
            # What the service posts, and where, when the user acknowledges the emergency.
            form = dict(receipt=answer["receipt"], acknowledged=1, acknowledged_at=1, acknowledged_by=user)
            sent.update(state="ringing", callback=callback, acknowledgment=urlencode(form))
    return 200, answer


# Source: client libraries such as pushover_complete. A tag belongs to the application, so this reaches every user.
def pushover_cancel(headers, body, tag):
    require(parameters(headers, body).get("token") == PUSHOVER_TOKEN, "token is invalid")
    found = [p for p in pages if (p["service"], p["state"]) == ("pushover", "ringing") and tag in p["key"].split(",")]
    for emergency in found:
        emergency.update(state="cancelled", requests=emergency["requests"] + 1)
    return 200, {"status": 1, "canceled": len(found), "request": str(uuid.uuid4())}


# Source: twilio.com/docs/api/errors/21617. It says that an emoji can count more than once, taken as UTF-16 units.
def twilio(headers, body, sid):
    scheme, _, credentials = headers.get("Authorization", "").partition(" ")
    expected = base64.b64encode(f"{TWILIO_SID}:{TWILIO_TOKEN}".encode()).decode()
    require((scheme.lower(), credentials, sid) == ("basic", expected, TWILIO_SID), "authentication failed", 401, 20003)
    fields = parse(headers, body, FORM)
    to, sender, text = (string(fields, name) for name in ("To", "From", "Body"))
    require(to, "To is missing", code=21604)
    require(sender, "From is missing", code=21603)
    require(text.strip(), "Body is missing", code=21602)
    require(matches(r"\+[1-9]\d{6,14}", to), "To is not an E.164 number", code=21211)
    require(sender == TWILIO_FROM, "From is not a number of this account", code=21606)
    require(to != sender, "To equals From", code=21266)
    require(utf16_length(text) <= 1600, "Body is longer than 1600 characters", code=21617)
    require(to != TWILIO_UNSUBSCRIBED, f"{to} has unsubscribed from {sender} of {sid}", code=21610)
    if to == TWILIO_FAILING:
        return 201, {"sid": "SM" + uuid.uuid4().hex, "status": "failed", "error_code": None, "to": to, "body": text}
    page("twilio", to, text)
    return 201, {"sid": "SM" + uuid.uuid4().hex, "status": "queued", "to": to, "from": sender, "body": text}


# Source: Client.cpp in github.com/tdlib/telegram-bot-api, and TDLib's option message_text_length_max.
# Its "characters" are taken as UTF-16 units, which is stricter than code points.
def telegram(headers, body, token):
    require(token == TELEGRAM_TOKEN, "Unauthorized", 401)
    fields = parameters(headers, body)
    text, chat = string(fields, "text", required=True), string(fields, "chat_id", required=True)
    mode = string(fields, "parse_mode").lower()
    require(mode in ("", "none", "html", "markdown", "markdownv2"), "parse_mode is invalid")
    for name in ("link_preview_options", "reply_markup"):
        require(matches(r"(?s)(\{.*\})?", string(fields, name)), f"{name} is not an object")
    upgraded = "group chat was upgraded to a supergroup chat"
    require(chat != TELEGRAM_UPGRADED, upgraded, parameters={"migrate_to_chat_id": -1001234567890})
    require(chat in TELEGRAM_CHATS, "chat not found")
    require(utf16_length(text) <= 4096, "text is longer than 4096 characters")
    page("telegram", chat, text)
    return 200, {"ok": True, "result": {"message_id": len(pages), "text": text}}


ROUTES = (
    ("pagerduty", r"/v2/enqueue", pagerduty),
    ("pushover", r"/1/messages\.json", pushover),
    ("pushover", r"/1/receipts/cancel_by_tag/([^/]+)\.json", pushover_cancel),
    ("twilio", r"/2010-04-01/Accounts/([^/]+)/Messages\.json", twilio),
    ("telegram", r"/bot([^/]+)/(?i:sendMessage)", telegram),
)


def dispatch(method, path, headers, body):
    if (method, path) == ("GET", "/state"):
        return 200, {"pages": pages, "rejected": rejected}
    service, pattern, handler = next((route for route in ROUTES if matches(route[1], path)), ("", "", None))
    try:
        require(handler, f"no such path: {path}", 404)
        require(method == "POST", "the method must be POST", 405, 20004)
        require(body is not None, "Content-Length is missing or invalid", 411)
        return handler(headers, body, *map(unquote, matches(pattern, path).groups()))
    except Refusal as refusal:
        reason, status, code, fields = refusal.args
    rejected.append({"service": service, "status": status, "reason": reason})
    return status, {
        "pagerduty": {"status": "invalid event", "message": "Event object is invalid", "errors": [reason]},
        "pushover": {"status": 0, "errors": [reason], "request": str(uuid.uuid4())},
        "twilio": {"code": code, "message": reason, "status": status},
        "telegram": {"ok": False, "error_code": status, "description": reason},
    }.get(service, {"error": reason}) | fields


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        length = self.headers.get("Content-Length", "0")
        framed = matches(r"\d{1,8}", length) and "Transfer-Encoding" not in self.headers
        body = self.rfile.read(int(length)) if framed else None
        if framed and len(body) < int(length):
            return  # The client left in mid-request.
        with lock:
            status, answer = dispatch(self.command, self.path.partition("?")[0], self.headers, body)
            data = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", JSON)
        self.send_header("Content-Length", str(len(data)))
        if not framed:
            self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, address):
        if not isinstance(sys.exc_info()[1], OSError):
            super().handle_error(request, address)


if __name__ == "__main__":
    if len(sys.argv) not in (3, 5):
        sys.exit(__doc__)
    server = Server((sys.argv[1], int(sys.argv[2])), Handler)
    if len(sys.argv) == 5:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*sys.argv[3:])
        # Each connection shakes hands in its own thread, so that a silent client does not block the others.
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()
