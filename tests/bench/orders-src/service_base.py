"""What a service has with Assent and with hand-written XA: its pools, and its counters."""
import json
from contextlib import ExitStack
from typing import Any, Dict, List, Mapping, Optional

import service_lock_timer
import urllib3
from flask import Flask
from service_work import Order
from sqlalchemy import create_engine, event


class Peer:
    """Another service, over keep-alive connections."""

    def __init__(self, address: str, connections: int) -> None:
        self._pool = urllib3.connection_from_url(f"http://{address}", maxsize=connections,
                                                 retries=False)

    def post(self, path: str, body: Any, headers: Optional[Mapping[str, str]] = None) -> None:
        response = self._pool.urlopen("POST", path, json.dumps(body),
                                      {"Content-Type": "application/json", **(headers or {})})
        if response.status >= 300:
            raise RuntimeError(f"POST {path}: {response.status} {response.data!r}")


class Service:
    """`peers` has the addresses of stock and payments, in that order, if this is orders."""

    def __init__(self, name: str, url: str, pool_size: int, peers: List[str],
                 **engine_options: Any) -> None:
        self.name = name
        self.app = Flask(name)
        self.app.add_url_rule("/counters", view_func=self._counters)
        # With LIFO, the connections in use depend on the callers and not on the size of the pool.
        self.engine = create_engine(url, pool_size=pool_size, pool_use_lifo=True, **engine_options)
        self._peers = [Peer(address, pool_size) for address in peers]
        self._connected: List[None] = []  # Appending is atomic.
        event.listen(self.engine, "connect", lambda *_: self._connected.append(None))
        if name == "stock":
            event.listen(self.engine, "do_connect", _connect_timed)
        with ExitStack() as opened:
            for _ in range(pool_size):
                opened.enter_context(self.engine.connect())

    def peers_of(self, order: Order) -> List[Peer]:
        return self._peers[:order["services"] - 1]

    def _counters(self) -> Dict[str, float]:
        locks, lock_seconds = service_lock_timer.totals.read()
        return {"connections": len(self._connected), "locks": locks, "lock_seconds": lock_seconds}


def _connect_timed(dialect: Any, record: Any, arguments: Any, options: Any) -> Any:
    return service_lock_timer.TimedConnection(*arguments, **options)
