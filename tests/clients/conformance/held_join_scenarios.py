"""A called service that keeps its sessions until the decision. It has no safeguards, so that it
prepares at the end of each join."""
from contextlib import closing
from typing import Any, Dict, Optional, Sequence, Tuple
from urllib.parse import urlsplit

from assent_testkit.cluster import shared
from assent_testkit.driver import Driver
from assent_testkit.timeouts import LONG_MS
from assent_testkit.waiting import wait_until
from assent_testkit.wiretap import Wiretap, cut
from deployments import Deployment, deployment
from scenario import BOTH, MY, PG, Scenario, insert, observer, run

_SESSION_ID = {PG: "SELECT pg_backend_pid()", MY: "SELECT CONNECTION_ID()"}


def is_open(resource: str, session: str) -> bool:
    table = {PG: "pg_stat_activity WHERE pid", MY: "information_schema.processlist WHERE id"}
    return bool(run(observer(resource), f"SELECT 1 FROM {table[resource]} = {session}"))


class _HeldJoin(Scenario):
    for_scopes = True
    variants: Sequence[str] = BOTH
    # Only the service's report or release can then end a commit before the test times out.
    settings: Dict[str, Any] = {"finish_grace_ms": 600_000}

    def servers(self) -> Deployment:
        return deployment(**self.settings)

    def service(self, size: int = 2, held_max: int = 64, hold_ms: int = 10 * LONG_MS) -> Driver:
        return self.driver(self.servers(), safeguards=False,
                           lend={"size": size, "held_max": held_max, "hold_ms": hold_ms})

    def call(self, service: Driver, row: str,
             caller: Optional[Driver] = None) -> Tuple[Driver, str]:
        """A caller writes the row to one database, and the service to the other.

        Returns the caller, whose transaction is open, and the id of the service's session.
        """
        other = PG if self.variant == MY else MY
        caller = caller or self.driver(self.servers())
        caller.begin([other])
        caller.call("query", resource=other, sql=insert(row))
        service.join(caller, [self.variant])
        service.call("query", resource=self.variant, sql=insert(row))
        session = str(service.call("query", resource=self.variant, sql=_SESSION_ID[self.variant]))
        service.finish()
        return caller, session

    def commit(self, caller: Driver, row: str) -> None:
        """The service's row must be visible as soon as the commit returns."""
        caller.finish()
        self.assertIn(row, run(observer(self.variant), "SELECT id FROM kept"))


class HeldSessions(_HeldJoin):
    def test_service_commits_on_its_session(self) -> None:
        service, caller, sessions = self.service(), None, set()
        for row in "abcde":
            caller, session = self.call(service, row, caller)
            self.commit(caller, row)
            self.assertTrue(is_open(self.variant, session))
            sessions.add(session)
        self.assertLessEqual(len(sessions), 2)
        self.assert_kept("abcde", "abcde")

    def test_service_rolls_back_on_its_session(self) -> None:
        service = self.service()
        caller, session = self.call(service, "a")
        caller.fails("throw")
        self.assert_kept("", "")
        self.commit(self.call(service, "b", caller)[0], "b")
        self.assertTrue(is_open(self.variant, session))

    def test_worker_serves_another_caller_before_the_decision(self) -> None:
        service = self.service(size=3)
        callers = self.driver(self.servers()), self.driver(self.servers())

        def keeps_both_sessions() -> bool:
            self.setUp()
            first, one = self.call(service, "a", callers[0])
            second, two = self.call(service, "b", callers[1])
            self.commit(second, "b")
            self.assertEqual(run(observer(self.variant), "SELECT id FROM kept"), ["b"])
            first.fails("throw")
            self.assert_kept("b", "b")
            self.assertEqual(one == two, self.variant == PG and
                             self.differs("join_finishes_on_another_session"))
            return is_open(self.variant, one) and is_open(self.variant, two)

        # A client can't tell a slow connect from an exhausted pool, and may then release a session.
        wait_until("the service has kept both sessions", keeps_both_sessions)


class ReleasedSessions(_HeldJoin):
    def wait_for_release(self, session: str) -> None:
        if self.variant == MY:
            wait_until("the service has closed the session", lambda: not is_open(MY, session))

    def test_session_above_the_limit_is_released(self) -> None:
        service = self.service(size=3, held_max=1)
        (first, held), (second, released) = self.call(service, "a"), self.call(service, "b")
        self.wait_for_release(released)
        self.commit(second, "b")
        self.commit(first, "a")
        if self.variant == MY and self.differs("release_closes_held_sessions"):
            self.wait_for_release(held)
        else:
            self.assertTrue(is_open(self.variant, held))
        self.assert_kept("ab", "ab")

    def test_session_of_a_slow_caller_is_released(self) -> None:
        service = self.service(hold_ms=50)
        caller, session = self.call(service, "a")
        self.wait_for_release(session)
        self.commit(caller, "a")
        caller, session = self.call(service, "b", caller)
        self.wait_for_release(session)
        caller.fails("throw")
        self.assert_kept("a", "a")

    def test_exhausted_pool_does_not_block_the_next_call(self) -> None:
        service = self.service(size=1)
        caller, session = self.call(service, "a")
        if self.differs("full_pool_releases_branch"):
            self.wait_for_release(session)
        service.join(caller, [self.variant])
        service.call("query", resource=self.variant, sql=insert("b"))
        service.finish()
        self.commit(caller, "b")
        self.assert_kept(*(("ab", "a") if self.variant == PG else ("a", "ab")))

    def test_close_releases_the_session(self) -> None:
        self.needs("close")
        service = self.service(hold_ms=300)
        caller, _ = self.call(service, "a")
        self.assertTrue(service.call("close", wait_ms=LONG_MS))
        service.kill()
        self.commit(caller, "a")
        self.assert_kept("a", "a")


class LostService(_HeldJoin):
    # This also applies to the caller: if it is slower, the agent terminates its MariaDB session.
    # Each transaction therefore needs a new caller.
    settings = {"finish_grace_ms": 200, "agent_grace_ms": 2000}

    def test_agent_commits_for_a_killed_service(self) -> None:
        service = self.service()
        # The second branch votes for itself, so no agent has seen it.
        self.commit(self.call(service, "a")[0], "a")
        caller, _ = self.call(service, "b")
        service.kill()
        self.commit(caller, "b")
        self.assert_kept("ab", "ab")

    def test_agent_rolls_back_for_a_killed_service(self) -> None:
        service = self.service()
        caller, _ = self.call(service, "a")
        service.kill()
        caller.fails("throw")
        self.assert_kept("", "")

    def test_agent_commits_for_a_lost_session(self) -> None:
        service = self.service()
        caller, session = self.call(service, "a")
        run(observer(self.variant),
            f"KILL {session}" if self.variant == MY else f"SELECT pg_terminate_backend({session})")
        self.commit(caller, "a")
        self.commit(self.call(service, "b")[0], "b")
        self.assert_kept("ab", "ab")


class KilledService(_HeldJoin):
    """The service dies before the database gets a request, or before it reads the reply."""

    settings = LostService.settings
    variants = tuple(f"{resource}.{point}" for resource in BOTH for point in (
        "after.insert", "after.prepare", "before.commit", "after.commit"))

    def test_books_are_exact_and_no_lock_remains(self) -> None:
        resource, when, request = self.variant.split(".")
        other = PG if resource == MY else MY
        url, mariadb = shared().postgresql, shared().mariadb
        port = mariadb["port"] if resource == MY else urlsplit(url).port
        assert port is not None
        tap = self.enterContext(closing(Wiretap(port)))
        tapped: Dict[str, Any] = (
            {"mariadb": {**mariadb, "port": tap.port}} if resource == MY else
            {"postgresql": url.replace(f":{port}/", f":{tap.port}/")})
        service = self.driver(self.servers(), safeguards=False, **tapped,
                              lend={"size": 1, "held_max": 64, "hold_ms": LONG_MS})

        def kill() -> None:
            service.process.kill()
            service.process.wait()
            cut()

        def start_call(row: str) -> Driver:
            caller = self.driver(self.servers())
            caller.begin([other])
            caller.call("query", resource=other, sql=insert(row))
            service.join(caller, [resource])
            return caller

        # After this call the session votes for itself, so no agent sees its next branch.
        caller = start_call("a")
        service.call("query", resource=resource, sql=insert("a"))
        service.finish()
        caller.finish()
        caller = start_call("b")
        if request != "insert":
            # This waits for the only connection, so a late COMMIT of "a" can't trigger the kill.
            service.call("query", resource=resource, sql=insert("b"))
        (tap.before if when == "before" else tap.after)[request] = kill
        if request == "commit":
            service.finish()
            caller.finish()
            # A client that can't observe its pool may have released the branch instead.
            service.kill()
            self.assert_kept("ab", "ab")
            return
        if request == "insert":
            service.send("query", resource=resource, sql=insert("b"))
        else:
            service.send("return", value="")
        wait_until("the service is dead", lambda: service.process.returncode is not None)
        caller.fails("throw")
        self.assert_kept("a", "a")


class ShortPath(_HeldJoin):
    def test_join_commits_without_an_agent(self) -> None:
        servers = self.servers()
        # With one connection in use, the second join gets the session that the agent has verified.
        service = self.service(size=2 if self.differs("full_pool_releases_branch") else 1)
        caller = self.driver(servers)

        def verified() -> bool:
            self.setUp()
            _, session = self.call(service, "a", caller)
            self.commit(caller, "a")
            return is_open(self.variant, session)

        wait_until("the service has kept its session", verified)
        servers.stop_agent()
        self.addCleanup(servers.start_agent)
        self.call(service, "b", caller)
        self.commit(caller, "b")
        self.assert_kept("ab", "ab")
