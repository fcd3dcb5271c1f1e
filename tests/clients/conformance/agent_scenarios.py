"""The discovery of a resource's agents, and the choice among them."""
import functools
import string
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from assent_testkit.driver import Driver, Reply
from assent_testkit.waiting import wait_until
from deployments import Deployment, deployment
from faulty_agents import Fault, FaultyAgents
from scenario import BOTH, MY, PG, Scenario, insert

STANDBY = Fault("UNAVAILABLE", "DATABASE")
MISCONFIGURED = Fault("FAILED_PRECONDITION", "DATABASE")
UNKNOWN_RESOURCE = Fault("NOT_FOUND", "UNKNOWN_RESOURCE")


def attempt(app: Driver, sql: str = "SELECT 1") -> Reply:
    """Runs one transaction, without a retry."""
    app.begin()
    app.attempt("execute", resource=PG, sql=sql)
    return app.end()


class AgentErrors(Scenario):
    def setUp(self) -> None:
        super().setUp()
        self.agents = self.enterContext(FaultyAgents(deployment().agent))
        self.app = self.driver(agents=dict.fromkeys(BOTH, self.agents.addresses))

    def test_refusal_moves_the_request(self) -> None:
        for row, fault in zip("abcdef", (
                UNKNOWN_RESOURCE, MISCONFIGURED, Fault("NOT_FOUND", "BRANCH_LOST"),
                Fault("RESOURCE_EXHAUSTED", "LIMIT"), Fault("UNAVAILABLE", "NOT_LEADER"), STANDBY)):
            self.agents.fail([fault])
            self.assertIn("value", attempt(self.app, insert(row)), fault)
        self.assertIn("value", attempt(self.app))
        self.assertEqual(self.agents.calls, ["first", "second", "second"])
        self.assert_kept("abcdef", "")

    def test_only_transient_refusals_are_retried(self) -> None:
        self.agents.fail([STANDBY, STANDBY, None], UNKNOWN_RESOURCE)
        self.assertIn("value", attempt(self.app))
        self.assertLessEqual(self.agents.calls.count("second"), 1)
        self.agents.fail([UNKNOWN_RESOURCE], MISCONFIGURED)
        self.assertRegex(attempt(self.app)["message"], "fault DATABASE.*fault UNKNOWN_RESOURCE")
        self.assertEqual(self.agents.calls, ["first", "second"])

    def test_request_that_may_have_had_an_effect_is_not_moved(self) -> None:
        self.agents.fail([STANDBY])
        self.assertIn("value", attempt(self.app))  # Connects to both.
        # A lost reply, a stopping agent, and a registered branch that the database did not begin.
        for fault in (Fault("UNAVAILABLE"), Fault("UNAVAILABLE", "UNSPECIFIED"),
                      Fault("ABORTED", "DATABASE")):
            self.agents.fail([fault, STANDBY, MISCONFIGURED])
            self.assert_aborted(attempt(self.app, insert("a")), retryable=True)
            before = list(self.agents.calls)
            self.assertNotIn("second", before, fault)
            self.assertIn("value", attempt(self.app))
            self.assertEqual(self.agents.calls, [*before, "second"], fault)


@functools.lru_cache(maxsize=None)
def with_spare_agents() -> Deployment:
    servers = Deployment()
    servers.add_spare("without_database", reaches_databases=False)
    servers.add_spare("drained")
    servers.add_spare("silent")
    wait_until("three agents serve both resources",
               lambda: servers.metric("assent_resource_agents") == [6])
    servers.assentctl("drain", "agent", "drained")
    return servers


class WithSpareAgents(Scenario):
    def driver_that_prefers(self, agent: str, **options: Any) -> Driver:
        servers = with_spare_agents()
        return self.driver(
            servers, agents=dict.fromkeys(BOTH, [servers.spares[agent].address, servers.agent]),
            **options)


class AgentThatCannotServe(WithSpareAgents):
    variants = ("drained", "without_database")

    def test_another_agent_opens_and_enlists(self) -> None:
        caller, service = (self.driver_that_prefers(self.variant) for _ in range(2))
        caller.begin()
        caller.call("execute", resource=MY, sql=insert("a"))
        service.join(caller, [PG])
        service.call("query", resource=PG, sql=insert("b"))
        service.finish()
        caller.finish()
        self.assert_kept("b", "a")


class SilentAgent(WithSpareAgents):
    runs_all_clients = True  # They wait for their timeouts concurrently.

    def test_another_agent_takes_over(self) -> None:
        clients = [client for client in self.clients("") if client.command[0]]
        new = [self.driver_that_prefers("silent", client=one) for one in clients]
        connected = [self.driver_that_prefers("silent", client=one, work_ms=1) for one in clients]

        def commit_twice(app: Driver) -> None:
            """libassent alternates between agents. Only a sent request may cause an abort."""
            def commits() -> bool:
                reply = attempt(app)
                self.assertTrue("value" in reply or app in connected and reply["retryable"], reply)
                return "value" in reply

            for _ in range(2):
                wait_until("a transaction commits", commits)

        for app in connected:
            commit_twice(app)
        agent = with_spare_agents().spares["silent"]
        agent.freeze()
        self.addCleanup(agent.thaw)
        with ThreadPoolExecutor(2 * len(clients)) as threads:
            list(threads.map(commit_twice, new + connected))


class UnconfiguredAgents(Scenario):
    def test_agent_is_found_for_enlisting(self) -> None:
        caller, service = self.driver(), self.driver(agents={})
        caller.begin()
        service.join(caller, BOTH)
        self.write(service, "a", BOTH)
        service.finish()
        caller.finish()
        self.assert_kept("a", "a")

    def test_unknown_resource_is_not_retryable(self) -> None:
        app = self.driver(agents={})
        app.begin()
        reply = app.fails("execute", resource="bank_gp", sql="SELECT 1")
        app.fails("rethrow")
        self.assertRegex(reply["message"], "bank_gp.*advertise")
        self.assertFalse(reply.get("retryable"), reply)


class MovingAgent(Scenario):
    runs_all_clients = True

    def test_clients_follow_it(self) -> None:
        servers = Deployment()
        clients = [client for client in self.clients("") if client.command[0]]
        apps = [self.driver(servers, one, agents={}) for one in clients]
        rows = string.ascii_lowercase[:2 * len(apps)]

        def commit(part: str) -> None:
            for app, row in zip(apps, part):
                app.begin()
                self.write(app, row)
                app.finish()

        commit(rows[::2])
        servers.stop_agent()
        for client in clients:
            app = self.driver(servers, client, agents={}, work_ms=1)
            app.begin()
            reply = app.fails("execute", resource=PG, sql="SELECT 1")
            app.fails("rethrow")
            self.assertTrue(reply["retryable"], (client.name, reply))
        servers.start_agent()
        commit(rows[1::2])
        self.assert_kept(rows, rows)
