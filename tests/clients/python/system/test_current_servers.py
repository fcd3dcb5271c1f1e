"""The WSGI and ASGI middleware in real web servers."""
import http.client
import os
import socket
import subprocess
import sys
from contextlib import closing
from typing import Tuple

import assent
from cluster import HANG_TIMEOUT
from entries import EntriesTest, insert, require


class Servers(EntriesTest):
    def post(self, value: str, body: bytes = b"body") -> Tuple[int, bytes]:
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, HANG_TIMEOUT)) as service:
            service.request("POST", f"/{value}", body,
                            {**assent.headers(), "Idempotency-Key": value})
            response = service.getresponse()
            return response.status, response.read()

    def exercise(self, command: str) -> None:
        require(command.split()[0])
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port: int = listener.getsockname()[1]
            stock = f"mysql+pymysql://root@127.0.0.1:{self.cluster.mariadb['port']}/bank"
            server = self.enterContext(subprocess.Popen(
                [sys.executable, "-Bm", *command.format(listener.fileno()).split()],
                pass_fds=[listener.fileno()],
                env={**self.cluster.environment(), "STOCK_URL": stock,
                     "PYTHONPATH": os.pathsep.join(sys.path)}))
        self.addCleanup(server.terminate)
        for value in "ab":
            with self.client.transaction() as tx:
                tx.execute("bank_pg", insert(value))
                self.assertEqual([self.post(value), self.post(value)], [(200, value.encode())] * 2)
                self.assertEqual(self.post(value, b"other")[0], 422)
        with self.assertRaises(assent.Aborted), self.client.transaction():
            self.assertEqual([self.post(one)[0] for one in ("c", "raise", "d")], [200, 500, 409])
        self.assert_kept("a b", "a b")

    def test_flask_in_gunicorn_with_preload(self) -> None:
        self.exercise("gunicorn --preload --no-control-socket -w 2 -b fd://{} web_apps:wsgi_app")

    def test_starlette_in_uvicorn(self) -> None:
        self.exercise("uvicorn --fd {} web_apps:asgi_app")
