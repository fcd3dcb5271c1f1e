"""Tests that count the round trips and forced writes of a transaction."""
from contextlib import closing, contextmanager
from dataclasses import replace
from typing import Any, Callable, Iterator, List
from unittest import mock
from urllib.parse import urlsplit

import assent
from assent._transport.agents import Agents
from assent._transport.coordinators import Coordinators
from assent.v1 import transaction_service_pb2 as api
from assent_testkit.clients import PATIENCE
from assent_testkit.solo import solo
from assent_testkit.waiting import wait_until
from assent_testkit.wiretap import Wiretap
from entries import EntriesTest, execute

WRITE = "INSERT INTO tally VALUES (1)"
VIOLATION = "INSERT INTO deferred VALUES (1), (1)"  # Fails at COMMIT or PREPARE.
ONE_PHASE = "begin insert check local-commit"
TWO_PHASES = "begin insert prepare commit"


class MeteredTest(EntriesTest):
    """The client's timers are stopped, so the counts do not depend on the machine's speed."""

    def setUp(self) -> None:
        super().setUp()
        self.servers = solo()
        self.servers.start()
        for connection in (self.pg, self.my):
            execute(connection, "CREATE TABLE IF NOT EXISTS tally (n int)")
        execute(self.pg, "CREATE TABLE IF NOT EXISTS deferred (n int UNIQUE INITIALLY DEFERRED)")
        for timer in ("_transport.begun_ahead._KEPT_FOR", "_transport.frames._PING_TIMEOUT",
                      "_transport.coordinators._TRY_MIN", "_branch.own_branch._CHECK_INTERVAL",
                      "_transaction.reports._INTERVAL", "_transaction.reports._TIMEOUT"):
            self.enterContext(mock.patch(f"assent.{timer}", 60))
        port = urlsplit(self.cluster.postgresql).port or 0
        self.pg_tap = self.enterContext(closing(Wiretap(port)))
        self.my_tap = self.enterContext(closing(Wiretap(self.cluster.mariadb["port"])))
        self.pg_url = self.cluster.postgresql.replace(f":{port}/", f":{self.pg_tap.port}/")
        self.my_options = {**self.cluster.mariadb, "port": self.my_tap.port}
        self.calls: List[str] = []
        self._record(Coordinators, "_try")
        self._record(Agents, "call")
        self.client = self.enterContext(self.new_client())
        self.addCleanup(self.servers.start)

    def new_client(self, cls: Any = assent.Client, **options: Any) -> Any:
        return cls(self.servers.coordinator,
                   **{"agents": self.servers.agent, "patience": PATIENCE, **options})

    def impatient(self) -> Any:
        """In this block the client does not retry its calls."""
        return mock.patch.object(self.client._shared, "patience",
                                 replace(PATIENCE, begin=1e-6, commit=1e-6, rollback=1e-6))

    def _record(self, cls: type, method: str) -> None:
        original = getattr(cls, method)

        def record(target: Any, server: Any, verb: str, request: Any, *rest: Any,
                   **named: Any) -> Any:
            state = getattr(request, "local_commit", 0)
            name = api.LocalCommit.Name(state).rpartition("_")[2]
            self.calls.append(f"{verb}({name})" if state else verb)
            return original(target, server, verb, request, *rest, **named)

        self.enterContext(mock.patch.object(cls, method, record))

    def _server_counts(self) -> List[int]:
        return [self.servers.metric("assent_log_proposals_total", '"decision"'),
                self.servers.metric("assent_link_messages_total", '"prepare"')]

    @contextmanager
    def costs(self, calls: Any, pg: Any = "", my: Any = "", *, decisions: int,
              agent_votes: int = 0) -> Iterator[None]:
        """Each prepare, commit and local-commit is a forced write of its database. `decisions` are
        the forced writes of the log that a commit waits for; lazy records depend on timers."""
        before = self._server_counts()
        self.calls.clear()
        self.pg_tap.take()
        self.my_tap.take()
        yield
        counts = [now - then for now, then in zip(self._server_counts(), before)]
        self.assertEqual([" ".join(self.calls), self.pg_tap.take(), self.my_tap.take(), *counts],
                         [calls, pg, my, decisions, agent_votes])

    def reach_one_phase(self, write: Callable[[str], object]) -> None:
        """Until the session is verified, and the leader has logged ONE-PHASE-FROM."""
        def reached() -> bool:
            self.calls.clear()
            write(WRITE)
            return self.calls == ["Commit(WANTED)"]

        wait_until("a transaction commits in one phase", reached)

    def reach_own_votes(self, write: Callable[[], object], calls: str = "Commit") -> None:
        def reached() -> bool:
            votes = self._server_counts()[1]
            self.calls.clear()
            write()
            return " ".join(self.calls) == calls and self._server_counts()[1] == votes

        wait_until("the session votes for itself", reached)
