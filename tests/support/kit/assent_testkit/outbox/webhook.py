"""An HTTP server that accepts only requests with a valid Standard Webhooks signature."""
import base64
import hmac
import os
import sys
import threading
import time
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Callable, Dict, List, NamedTuple, Tuple

from assent_testkit.ports import HOST

_TOLERANCE_SECONDS = 300


class Request(NamedTuple):
    path: str
    headers: Dict[str, str]  # By their names in lower case.
    body: bytes


Response = Tuple[int, str]


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Webhook"

    def do_POST(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        length = int(headers.get("content-length", -1))
        body = self.rfile.read(length)
        if len(body) != length:  # The sender was killed.
            self.close_connection = True
            return
        status, text = self.server.answer(Request(self.path, headers, body))
        self.wfile.write(f"HTTP/1.1 {status} -\r\nContent-Length: {len(text)}\r\n\r\n{text}"
                         .encode("ascii"))


class Webhook(ThreadingHTTPServer):
    """`problems` lists invalid signatures, and exceptions of `serve`."""

    request_queue_size = 256

    def __init__(self, serve: Callable[[Request], Response]) -> None:
        super().__init__((HOST, 0), _Handler)
        self.url = f"http://{HOST}:{self.server_port}"
        self.problems: List[str] = []
        self._serve = serve
        self.change_secret()
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def change_secret(self) -> None:
        self._key = os.urandom(32)
        self.secret = "whsec_" + base64.b64encode(self._key).decode()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def answer(self, request: Request) -> Response:
        id, timestamp = request.headers["webhook-id"], request.headers["webhook-timestamp"]
        digest = hmac.digest(self._key, f"{id}.{timestamp}.".encode() + request.body, "sha256")
        signatures = request.headers["webhook-signature"].split()
        if (f"v1,{base64.b64encode(digest).decode()}" in signatures
                and abs(time.time() - int(timestamp)) < _TOLERANCE_SECONDS):
            return self._serve(request)
        self.problems.append(f"invalid signature: {request}")
        return 401, ""

    def handle_error(self, *_: Any, **__: Any) -> None:
        if not isinstance(sys.exc_info()[1], ConnectionError):
            self.problems.append(traceback.format_exc())
