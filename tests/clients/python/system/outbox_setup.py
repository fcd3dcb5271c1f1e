"""Outboxes that no relay drains, so that tests can compare their rows with what was published."""
import json
import random
from contextlib import closing
from typing import Any, Callable, Dict, Iterator, List, Tuple

from assent_testkit.cluster import Cluster
from assent_testkit.waiting import wait_until

RESOURCES = PG, MY = "bank_pg", "bank_my"
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
_PREFIXES = {PG: "assent_messages.", MY: "assent_"}
_PIECES = [*"\\'\"%?;:$`{}, a\xe9\u20ac\U0001f600", "%s", "%(a)s", ":p1", "\\x41", "--", "/*"]

Row = Tuple[Any, Dict[str, str], bytes]  # The key, the header lines and the payload.


def samples(seed: str) -> Iterator[Tuple[Dict[str, Any], Row]]:
    """The arguments of publish, each with the row that it must leave."""
    chance = random.Random(seed)

    def text(pieces: int) -> str:
        return "".join(chance.choices(_PIECES, k=chance.randint(1, pieces)))

    value = {text(5): [text(20), 2 ** 70, 0.1, None]}
    payloads: List[Tuple[Any, bytes, str]] = [
        *((one, one, "application/octet-stream") for one in (
            b"", bytes(range(256)), chance.randbytes(100), chance.randbytes(500_000))),
        *((one, one.encode(), "text/plain; charset=utf-8") for one in ("", "\0\n" + text(50))),
        (value, json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode(),
         "application/json")]
    for payload, body, content_type in payloads:
        key, route, headers = text(40), text(40), {"__TypeId__": text(20), "ce_type": text(20)}
        yield (dict(payload=payload, key=key, route=route, headers=headers),
               (key.encode(), {**headers, "content-type": content_type, "assent-route": route},
                body))
    yield dict(payload=b"a", content_type="a/b"), (None, {"content-type": "a/b"}, b"a")
    yield dict(key="", tombstone=True), (b"", {"assent-tombstone": ""}, b"")


class Outboxes:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def install(self) -> None:
        for resource in RESOURCES:
            self._cluster.members.assentctl("resource", "init", resource, "--outbox")
            self.run(resource, f"INSERT INTO {_PREFIXES[resource]}destinations "
                     "VALUES ('events', 524288, false, 'kafka', '.'), "
                     "('order_events', 524288, false, 'kafka', '.')")

    def run(self, resource: str, *statements: str) -> List[Any]:
        """Returns the rows of the last one."""
        connection = (self._cluster.connect_postgresql() if resource == PG else
                      self._cluster.connect_mariadb(ssl_disabled=True))
        with closing(connection), connection.cursor() as cursor:
            for sql in statements:
                cursor.execute(sql)
            rows = list(cursor.fetchall()) if cursor.description else []
            connection.commit()
        return rows

    def take(self, resource: str) -> Dict[str, Row]:
        """Removes the rows, and returns them by UUID, in their order."""
        wait_until("no prepared branch is left", self._cluster.nothing_is_prepared)
        table = _PREFIXES[resource] + "outbox"
        payload = "payload" if resource == PG else "COALESCE(short_payload, payload)"
        rows = self.run(resource, f"SELECT id, msg_key, headers, {payload} FROM {table} "
                                  "ORDER BY seq")
        self.run(resource, f"DELETE FROM {table}")
        return {_text(id): (None if key is None else bytes(key),
                            dict(line.split(":", 1) for line in _text(lines).split("\n")[:-1]),
                            bytes(body)) for id, key, lines, body in rows}

    def payloads(self, resource: str) -> str:
        """Removes the rows, and returns their payloads, separated by spaces."""
        return " ".join(body.decode() for _, _, body in self.take(resource).values())


def publish_samples(seed: str, publish: Callable[..., str]) -> Dict[str, Row]:
    """Returns what Outboxes.take must find after the commit."""
    return {publish("events", **arguments): row for arguments, row in samples(seed)}


def texts(published: List[Any]) -> str:
    return " ".join(one.payload.decode() for one in published)


def _text(value: Any) -> str:
    return value if isinstance(value, str) else bytes(value).decode()
