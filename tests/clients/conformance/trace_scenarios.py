"""W3C trace context."""
import json
import secrets
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Set, Tuple

from assent_testkit.waiting import wait_until
from deployments import deployment
from scenario import PG, Scenario


class TraceContext(Scenario):
    runs_all_clients = True  # The coordinator exports their spans together.

    def collector(self, parents: Set[Tuple[str, str]]) -> str:
        """Returns the URL of a server that adds the trace and parent of each span to `parents`."""
        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                export = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                parents.update([(span["traceId"], span.get("parentSpanId"))
                                for resource in export["resourceSpans"]
                                for scope in resource["scopeSpans"] for span in scope["spans"]])
                self.send_response_only(200)
                self.end_headers()

        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def test_spans_have_the_given_parent(self) -> None:
        exported: Set[Tuple[str, str]] = set()
        sent = {}

        def traceparent(*sender: Any) -> str:
            trace, parent = secrets.token_hex(16), secrets.token_hex(8)
            sent[trace, parent] = sender
            return f"00-{trace}-{parent}-01"

        for app in self.driver_of_each_client(deployment(otlp_endpoint=self.collector(exported))):
            for number in range(3):  # A client may begin the later ones in advance.
                app.begin([PG], traceparent=traceparent(app.process.args, number))
                app.call("query", resource=PG, sql="SELECT 1")
                app.finish()
            app.call("run_batch", statements=[{"resource": PG, "sql": "SELECT 1"}],
                     traceparent=traceparent(app.process.args, "batch"))
        for ids, sender in sent.items():
            wait_until(f"the span of {sender} is exported", lambda: ids in exported)
