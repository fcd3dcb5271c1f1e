"""Applications that write until the database crashes, and record the reported outcomes."""
import random
import threading
from contextlib import ExitStack, closing
from typing import Any, Dict, List, Optional, Set

import assent
import psycopg2
import pymysql
from assent_testkit.databases.server import is_open
from assent_testkit.testbed import insert, unique
from crash_site import Site

GLOBAL = ("promoted", "app-held", "agent-held")
HOT_ROWS = ("hot1", "hot2", "hot3")
_HOT_SHARE = 0.25
_PAUSE_AFTER_FAILURE = 0.1  # Seconds.
_FAILURES = (assent.Aborted, assent.OutcomeUnknown, psycopg2.Error, pymysql.Error)


class Reports:
    """Entries by reported outcome. An entry is `WAY ID`, followed by the hot row it increments."""

    def __init__(self) -> None:
        self.committed: Set[str] = set()
        self.aborted: Set[str] = set()
        self.unknown: Set[str] = set()


def global_ones(entries: Set[str]) -> Set[str]:
    return {entry for entry in entries if entry.startswith(GLOBAL)}


class Writer:
    """`way` is one of GLOBAL, "plain" (without Assent), "local", or "restricted" (local, without a
    grant on assent_names). A global transaction also inserts its entry in the ledger."""

    def __init__(self, site: Site, client: assent.Client, way: str, reports: Reports,
                 seed: float) -> None:
        self.commits = 0
        self._last_error: Optional[Exception] = None
        self._site, self._client, self._way, self._reports = site, client, way, reports
        self._choice = random.Random(seed)

    def __repr__(self) -> str:
        return f"{self._way}: {self.commits} commits, {self._last_error!r}"

    def run(self, stop: threading.Event) -> None:
        while not stop.is_set():
            try:
                with ExitStack() as cleanup:
                    connections = self._connect(cleanup)
                    # A commit succeeds even if its connection is lost after the decision.
                    while not stop.is_set() and all(map(is_open, connections.values())):
                        self.write(connections)
            except _FAILURES as error:
                self._last_error = error
                stop.wait(_PAUSE_AFTER_FAILURE)

    def _connect(self, cleanup: ExitStack) -> Dict[str, Any]:
        connections = {}
        if self._way != "agent-held":
            user = "restricted" if self._way == "restricted" else "shop"
            connections["bank"] = cleanup.enter_context(closing(self._site.connect(user)))
        if self._way in ("promoted", "app-held"):
            connections["ledger"] = cleanup.enter_context(
                closing(self._site.ledger.database.connect_as_application()))
        return connections

    def write(self, connections: Dict[str, Any]) -> None:
        hot = [self._choice.choice(HOT_ROWS)] if self._choice.random() < _HOT_SHARE else []
        entry = " ".join([self._way, unique(), *hot])
        work = {"bank": [insert(entry),
                         *(f"UPDATE totals SET n = n + 1 WHERE worker = '{row}'" for row in hot)]}
        if self._way in GLOBAL:
            work["ledger"] = [insert(entry)]
        try:
            self._commit(connections, work)
        except _FAILURES as error:
            unknown = self._way == "plain" or isinstance(error, assent.OutcomeUnknown)
            (self._reports.unknown if unknown else self._reports.aborted).add(entry)
            raise
        self._reports.committed.add(entry)
        self.commits += 1

    def _commit(self, connections: Dict[str, Any], work: Dict[str, List[str]]) -> None:
        if self._way == "plain":
            for sql in work["bank"]:
                connections["bank"].cursor().execute(sql)
            connections["bank"].commit()
            return
        with self._client.transaction(local_first=not self._way.endswith("held")) as tx:
            for resource, statements in work.items():
                if connections:
                    tx.enlist(resource, connections[resource])
                for sql in statements:
                    if connections:
                        connections[resource].cursor().execute(sql)
                    else:
                        tx.execute(resource, sql)
        assert bool(tx.gtrid) == (self._way in GLOBAL), f"{self._way} has the gtrid '{tx.gtrid}'"
