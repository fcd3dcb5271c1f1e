"""Code shared by the services with Assent and with hand-written XA: pools and counters."""
from contextlib import ExitStack
from typing import Any, Dict, List, Mapping, Optional, Tuple

import requests
import service_lock_timer
from flask import Flask
from requests.adapters import HTTPAdapter
from service_work import Order
from sqlalchemy import create_engine, event


class Peer:
    """Another service, over keep-alive connections."""

    def __init__(self, address: str, connections: int) -> None:
        self._url, self._session = f"http://{address}", requests.Session()
        self._session.trust_env = False  # It would search for proxies in each call.
        self._session.mount("http://", HTTPAdapter(pool_maxsize=connections))

    def post(self, path: str, body: Any, headers: Optional[Mapping[str, str]] = None) -> None:
        response = self._session.post(self._url + path, json=body, headers=headers)
        if response.status_code >= 300:
            raise RuntimeError(f"POST {path}: {response.status_code} {response.text}")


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

    def calls_of(self, order: Order) -> List[Tuple[Peer, Order]]:
        """One to stock for each item, and then one to payments."""
        return [(peer, {**order, "item": item}) for peer in self.peers_of(order)
                for item in (order["items"] if peer is self._peers[0] else order["items"][:1])]

    def _counters(self) -> Dict[str, float]:
        locks, lock_seconds = service_lock_timer.totals.read()
        return {"connections": len(self._connected), "locks": locks, "lock_seconds": lock_seconds}


def _connect_timed(dialect: Any, record: Any, arguments: Any, options: Any) -> Any:
    return service_lock_timer.TimedConnection(*arguments, **options)
