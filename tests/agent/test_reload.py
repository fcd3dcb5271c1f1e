"""SIGHUP adds and removes an agent's resources."""
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any, Iterator, List, Set, Tuple

import assent
from assent_testkit.clients import PATIENCE
from assent_testkit.policies import Sections, policy
from assent_testkit.ports import HOST, reserve_address
from assent_testkit.programs import toml
from assent_testkit.testbed import Testbed, databases, insert, stored_in, unique
from assent_testkit.timeouts import HANG_TIMEOUT, LONG_MS
from assent_testkit.waiting import wait_until
from assent_testkit.wire import Refused

SHOP: Sections = {"service.shop": {"write": ["bank_pg", "bank_my", "added"]}}
GRANTED: Sections = {**SHOP, "agent.agent-pg": {"resources": ["bank_pg", "added"]}}


def table(**changes: Any) -> str:
    """The MariaDB database under another name."""
    return "[[resource]]\n" + toml({
        "name": "added", "kind": "mariadb", "host": HOST, "port": databases()["bank_my"].port,
        "database": "bank", "user": "ordinary", "identity": "added", **changes})


class Reload(unittest.TestCase):
    def start(self, sections: Sections) -> None:
        self.bed = self.enterContext(Testbed(policy(sections)))
        self.agent, self.original = self.bed.pg, self.bed.pg.tables
        self.client = self.connect(self.agent.address)

    def connect(self, added: Any) -> Any:
        tls = self.bed.certificate("shop")
        return self.enterContext(assent.Client(
            self.bed.addresses, agents={"bank_pg": self.agent.address, "added": added},
            tls=tls, agent_tls=tls, patience=PATIENCE))

    def configure(self, added: Any = "") -> None:
        self.agent.tables = self.original + added
        self.agent.reload()

    def served(self) -> Set[str]:
        return {name for one in self.bed.node.call("root", "GetStatus").agents
                if one.agent_id == self.agent.name for name in one.resources}

    def add(self) -> None:
        self.configure(table())
        wait_until("the resource is served", lambda: "added" in self.served())

    def refuses_branches(self) -> bool:
        try:
            begun = self.bed.begin("shop", branches=[{"resource": "added"}])
        except Refused as error:
            return "was removed" in error.message
        self.bed.node.call("shop", "Rollback", gtrid=begun.gtrid)
        return False

    def findings(self) -> str:
        health = self.bed.ctl_json("root", "status", exits=(0, 3))["health"]
        return "\n".join(one["message"] for one in health["findings"])

    def page(self, path: str) -> Tuple[int, str]:
        return self.agent.http("prometheus", "http_listen").fetch(path)

    def commit(self, *resources: str) -> List[str]:
        entry = unique()
        self.client.run(lambda tx: [tx.execute(one, insert(entry)) for one in resources])
        return stored_in(entry)

    @contextmanager
    def load(self, resource: str, database: str) -> Iterator[None]:
        stop = threading.Event()

        def work() -> None:
            while not stop.wait(0.02):
                self.assertEqual(self.commit(resource), [database])

        with ThreadPoolExecutor() as pool:
            working = pool.submit(work)
            try:
                yield
            finally:
                stop.set()
            working.result()

    @contextmanager
    def undisturbed(self) -> Iterator[None]:
        """A transaction spans the block, and others commit throughout."""
        entry = unique()
        with self.client.transaction(timeout=HANG_TIMEOUT) as tx, self.load("bank_pg", "bank_pg"):
            tx.execute("bank_pg", insert(entry))
            yield
        self.assertEqual(stored_in(entry), ["bank_pg"])

    def test_a_resource_is_added_removed_and_added_again(self) -> None:
        self.start(GRANTED)
        with self.undisturbed():
            for removals in (1, 2):
                self.add()
                self.assertEqual(self.commit("bank_pg", "added"), ["bank_pg", "bank_my"])
                self.configure()
                wait_until("it is removed", lambda: (
                    self.agent.logged("resource_removed") == removals
                    and self.served() == {"bank_pg"}))
                self.assertNotIn("added", self.page("/metrics")[1])
        self.bed.ctl("root", "resource", "remove", "added")
        wait_until("there is no finding", lambda: not self.findings())
        self.assertEqual(self.agent.logged("option_needs_restart"), 0)

    def test_a_removed_resource_finishes_its_branches_and_takes_no_new_one(self) -> None:
        self.start(GRANTED)
        self.add()
        entry = unique()
        with self.client.transaction(timeout=HANG_TIMEOUT) as tx:
            for resource in ("bank_pg", "added"):
                tx.execute(resource, insert(entry))
            self.configure()
            wait_until("new branches are refused", self.refuses_branches)
        self.assertEqual(stored_in(entry), ["bank_pg", "bank_my"])
        wait_until("it is removed", lambda: self.agent.logged("resource_removed"))
        self.assertFalse(databases()["bank_my"].prepared())
        self.bed.node.wait_for("transactions_unfinished", 0)

    def test_a_removal_waits_for_a_branch_that_only_the_leader_knows(self) -> None:
        self.start(GRANTED)
        self.add()
        begun = self.bed.begin("shop", timeout_ms=LONG_MS, branches=[
            {"resource": "added", "app_held": {"connection_id": "4000000000"}}])
        self.configure()
        wait_until("new branches are refused", self.refuses_branches)
        for _ in range(2):  # Each hello follows at least one query to the leader.
            self.configure(table(name="other"))
            wait_until("there is a finding", lambda: 'add "other" to' in self.findings())
            self.configure()
            wait_until("it has ended", lambda: 'add "other" to' not in self.findings())
        self.assertIn("added", wait_until("the agent has reconnected", self.served))
        self.bed.node.call("shop", "Rollback", gtrid=begun.gtrid)
        wait_until("it is removed", lambda: self.served() == {"bank_pg"})
        self.assertTrue(self.refuses_branches())

    def test_a_removal_that_waits_can_be_undone(self) -> None:
        self.start(GRANTED)
        self.add()
        with self.client.transaction(timeout=HANG_TIMEOUT) as tx:
            tx.execute("added", insert(unique()))
            self.configure()
            wait_until("new branches are refused", self.refuses_branches)
            self.add()
            self.assertEqual(self.commit("added"), ["bank_my"])
        self.assertEqual(self.agent.logged("resource_removed"), 0)

    def test_a_resource_moves_to_another_agent_under_load(self) -> None:
        self.start({**GRANTED, "agent.agent-my": {"resources": ["bank_my", "added"]}})
        self.add()
        self.client = self.connect([self.agent.address, self.bed.my.address])
        with self.load("added", "bank_my"):
            self.bed.my.tables += table()
            self.bed.my.reload()
            self.bed.my.wait_for('agent_resource_served{resource="added"}', 1)
            self.configure()
            wait_until("it is removed", lambda: self.agent.logged("resource_removed"))
            self.assertEqual(self.commit("added"), ["bank_my"])

    def test_a_resource_without_a_grant_is_a_finding_until_the_policy_has_it(self) -> None:
        self.start(SHOP)
        with self.undisturbed():
            self.configure(table())
            wait_until("there is a finding", lambda: 'add "added" to' in self.findings())
            wait_until("the agent knows", lambda: "policy" in self.page("/healthz")[1])
            self.assertEqual(wait_until("the agent is connected", self.served), {"bank_pg"})
            self.bed.apply(policy(GRANTED))
            wait_until("the resource is served", lambda: self.page("/healthz")[0] == 200)
            self.assertEqual(self.commit("bank_pg", "added"), ["bank_pg", "bank_my"])
        wait_until("there is no finding", lambda: not self.findings())

    def test_a_restart_without_the_grant_serves_the_other_resources(self) -> None:
        self.start(SHOP)
        self.agent.stop()
        self.agent.tables += table()
        self.agent.start()
        wait_until("there is a finding", lambda: 'add "added" to' in self.findings())
        self.assertEqual(self.commit("bank_pg"), ["bank_pg"])

    def test_an_unreachable_database_is_a_finding_and_leaves_the_agent_ready(self) -> None:
        self.start(GRANTED)
        with self.undisturbed():
            self.configure(table(port=int(reserve_address(self.bed).split(":")[1])))
            wait_until("there is a finding", lambda: "can't be reached" in self.findings())
            wait_until("the agent is ready", lambda: self.page("/readyz")[0] == 200)
            self.assertEqual(self.page("/healthz")[0], 503)
            self.configure()
            self.add()
            self.assertEqual(self.commit("added"), ["bank_my"])
        self.bed.node.stop()
        wait_until("the agent is not ready", lambda: self.page("/readyz")[0] == 503)

    def test_other_changes_leave_the_resources_as_they_are(self) -> None:
        self.start(GRANTED)
        self.add()
        self.configure(table(database="other") + table(name="silent", queries=False))
        wait_until("both are logged", lambda: self.agent.logged("option_needs_restart") == 2)
        self.configure(table(kind="oracle"))
        self.assertEqual(self.agent.logged("options_refused"), 1)
        self.assertEqual(self.commit("bank_pg", "added"), ["bank_pg", "bank_my"])
        self.assertNotIn("silent", self.page("/metrics")[1])
