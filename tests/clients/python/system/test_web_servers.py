"""Flask, Starlette and FastAPI services in real web servers."""
import http.client
import os
import socket
import subprocess
import sys
from contextlib import closing
from tempfile import TemporaryDirectory
from typing import Tuple

import assent
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import EntriesTest, execute, insert

FASTAPI = "uvicorn --fd {} fastapi_app:app"


class Servers(EntriesTest):
    def post(self, value: str, body: bytes = b"body") -> Tuple[int, bytes]:
        headers = assent.headers() if assent.current() else {}
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, HANG_TIMEOUT)) as service:
            service.request("POST", f"/{value}", body, {**headers, "Idempotency-Key": value})
            response = service.getresponse()
            return response.status, response.read()

    def start(self, command: str) -> None:
        home = self.enterContext(TemporaryDirectory())  # For Gunicorn's control socket.
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port: int = listener.getsockname()[1]
            stock = f"mysql://root@127.0.0.1:{self.cluster.mariadb['port']}/bank"
            server = self.enterContext(subprocess.Popen(
                [sys.executable, "-Bm", *command.format(listener.fileno()).split()],
                pass_fds=[listener.fileno()],
                env={**self.cluster.environment(), "BANK_PG": self.cluster.postgresql,
                     "BANK_MY": stock, "HOME": home, "PYTHONPATH": os.pathsep.join(sys.path)}))
        self.addCleanup(server.terminate)

    def exercise(self, command: str) -> None:
        self.start(command)
        for value in "ab":
            with self.client.transaction() as tx:
                tx.execute("bank_pg", insert(value))
                self.assertEqual([self.post(value), self.post(value)], [(200, value.encode())] * 2)
                self.assertEqual(self.post(value, b"other")[0], 422)
        with self.assertRaises(assent.Aborted), self.client.transaction():
            self.assertEqual([self.post(one)[0] for one in ("c", "raise", "d")], [200, 500, 409])
        self.assert_kept("a b", "a b")

    def test_flask_in_gunicorn_with_preload(self) -> None:
        self.exercise("gunicorn --preload -w 2 -b fd://{} web_apps:wsgi_app")

    def test_starlette_in_uvicorn(self) -> None:
        self.exercise("uvicorn --fd {} web_apps:asgi_app")

    def test_fastapi_joins(self) -> None:
        self.exercise(FASTAPI)

    def test_fastapi_responds_after_the_commit(self) -> None:
        self.start(FASTAPI)
        # This constraint fails only at PREPARE, after every statement has succeeded.
        execute(self.pg, "ALTER TABLE entries ADD CONSTRAINT caseless "
                         "EXCLUDE (lower(v) WITH =) INITIALLY DEFERRED")
        self.addCleanup(execute, self.pg, "ALTER TABLE entries DROP CONSTRAINT caseless")
        execute(self.pg, insert("X"))
        execute(self.my, insert("y"))
        for path, new in (("orders", "a"), ("async-orders", "b")):
            self.assertEqual([self.post(f"{path}/{value}")[0] for value in ("x", "y", new)],
                             [500, 500, 201])
        execute(self.pg, "DELETE FROM entries WHERE v = 'X'")
        self.assert_kept("a b", "a b y")

    def test_fastapi_dependency_in_another_thread_is_refused(self) -> None:
        self.start(FASTAPI)
        self.assertEqual([self.post("dependency/a")[0], self.post("b")[0]], [500, 200])
        self.assert_kept("", "b")
