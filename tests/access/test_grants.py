"""Grants on resources, locks and agent ids, and the logging of denials and operator actions."""
import unittest
from typing import Any, Dict, List

import assent
from assent_testkit.policies import policy
from assent_testkit.testbed import (Testbed, databases, denied, enum_name, hello, insert, stored_in,
                                    unique)
from assent_testkit.wire import Direct, Refused

POLICY = policy({"service.reports": {"read": ["bank_*"]},
                 "agent.agent-probe": {"agent_ids": ["probe-*"], "resources": ["spare_*"]}})

# Statements that ask a database to make a read-only transaction writable.
READ_WRITE = {
    "bank_pg": ["SET TRANSACTION READ WRITE", "SET transaction_read_only = off",
                "RESET transaction_read_only", "COMMIT"],
    "bank_my": ["SET TRANSACTION READ WRITE", "SET SESSION TRANSACTION READ WRITE",
                "SET tx_read_only = 0", "COMMIT"]}


class Grants(unittest.TestCase):
    bed: Testbed

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cls.enterClassContext(Testbed(POLICY))

    def test_write_grant_covers_one_resource(self) -> None:
        bed, entry = self.bed, unique()
        begun = bed.begin("shop")
        bed.open("shop", begun, "bank_pg", insert(entry))
        bed.open("shop", begun, "bank_pg", "SELECT 1", read_only=True)
        with denied('shop may not call Open: missing write = ["bank_my"] in [service.shop]'):
            bed.open("shop", begun, "bank_my", insert(entry))
        with denied('read = ["bank_my"]'):
            bed.open("shop", begun, "bank_my", "SELECT 1", read_only=True)
        with denied("bank_my"):
            bed.begin("shop", branches=[{"resource": "bank_my"}])
        self.assertEqual(bed.commit("shop", begun), "COMMITTED")
        self.assertEqual(stored_in(entry), ["bank_pg"])

    def test_a_batch_has_the_grants_of_its_caller(self) -> None:
        def batch(caller: str, resource: str, sql: str) -> str:
            statements = [{"resource": resource, "sql": sql}]
            return enum_name(self.bed.node.call(caller, "Batch", statements=statements), "outcome")

        entry = unique()
        with denied("bank_my"):
            batch("shop", "bank_my", insert(entry))
        for resource in self.bed.agents:
            self.assertEqual(batch("reports", resource, "SELECT 1"), "OUTCOME_COMMITTED")
            self.assertEqual(batch("reports", resource, insert(entry)), "OUTCOME_ABORTED")
        self.assertEqual(batch("shop", "bank_pg", insert(entry)), "OUTCOME_COMMITTED")
        self.assertEqual(stored_in(entry), ["bank_pg"])

    def test_read_grant_needs_a_read_only_branch(self) -> None:
        bed = self.bed
        for resource, agent in bed.agents.items():
            begun = bed.begin("reports", branches=[{"resource": resource}])
            branch, app_held = begun.branches[0], {"connection_id": "999999"}
            registered = {"gid": branch.gid, "agent_incarnation": branch.agent_incarnation,
                          "remaining_ms": begun.remaining_ms, "token": begun.token}
            missing = f'write = ["{resource}"]'
            with denied(missing):
                bed.open("reports", begun, resource)
            with denied(missing):
                agent.call("reports", "Open", **registered)
            with denied(missing):
                agent.call("reports", "Enlist", gtrid=begun.gtrid, token=begun.token,
                           resource=resource, open_id="1", app_held=app_held)
            with denied(missing):
                agent.call("reports", "Vote", gid=branch.gid, token=begun.token, app_held=app_held)
            with denied(missing):
                bed.begin("reports", branches=[{"resource": resource, "app_held": app_held}])
            opened = agent.call("reports", "Open", read_only=True, **registered,
                                statements=[{"sql": "SELECT 7"}])
            self.assertEqual(opened.results[0].rows[0].values[0].integer, 7)
            self.assertEqual(bed.commit("reports", begun), "COMMITTED")

    def test_chained_begin_needs_the_same_grants(self) -> None:
        for resource in databases():
            reply = self.bed.node.call("shop", "Commit", gtrid=self.bed.begin("shop").gtrid,
                                       next={"branches": [{"resource": resource}]})
            self.assertEqual(reply.HasField("next"), resource == "bank_pg")

    def test_ticket_needs_a_write_grant(self) -> None:
        bed, entry = self.bed, unique()
        begun = bed.begin("shop")
        bed.open("shop", begun, "bank_pg", insert(entry))
        ticket = bed.open("billing", begun, "bank_my", insert(entry), prepare=True).verdict.ticket
        ticket.read_only = True  # If it counted, the branch would be left out of the commit.
        self.assertEqual(bed.commit("shop", begun, tickets=[ticket]), "COMMITTED")
        self.assertEqual(stored_in(entry), ["bank_pg", "bank_my"])

    def test_read_only_branch_commits_no_write(self) -> None:
        bed = self.bed
        for resource, statements in READ_WRITE.items():
            cases = [f"{first};{{}}" for first in ["SELECT 1", *statements]]
            for case in [*cases, "SET STATEMENT tx_read_only = 0 FOR {}"]:
                for prepare in (False, True):
                    with self.subTest(resource=resource, sql=case, prepare=prepare):
                        begun, entry = bed.begin("reports"), unique()
                        bed.open("reports", begun, resource, *case.format(insert(entry)).split(";"),
                                 read_only=True, prepare=prepare)
                        self.assertEqual((bed.commit("reports", begun), stored_in(entry)),
                                         ("ABORTED", []))

    def test_ask_commits_no_write(self) -> None:
        for resource, statements in READ_WRITE.items():
            entry, table = unique(), insert("{}")
            cases = [table, *(f"{first}; {table}; COMMIT" for first in statements),
                     f"WITH w AS ({table} RETURNING id) SELECT * FROM w",
                     f"SET STATEMENT tx_read_only = 0 FOR {table}"]
            for first in statements:  # The session may be reused.
                cases += [first, table]
            for sql in cases:
                with self.subTest(resource=resource, sql=sql):
                    try:
                        self.bed.node.call("reports", "Ask", sql=sql.format(entry),
                                           resources=[resource])
                    except Refused as error:
                        self.assertEqual(error.code, "INVALID_ARGUMENT", error)
                    self.assertEqual(stored_in(entry), [])

    def test_ask_needs_a_grant_for_every_match(self) -> None:
        def ask(caller: str, *resources: str) -> List[str]:
            reply = self.bed.node.call(caller, "Ask", sql="SELECT 1 AS n", resources=resources)
            return sorted(reply.resources)

        self.assertEqual(ask("reports"), ["bank_my", "bank_pg"])
        self.assertEqual(ask("shop", "*_pg"), ["bank_pg"])
        for resources in ("", "bank_*", "bank_??", "bank_pg bank_my"):
            with denied('read = ["bank_my"]'):
                ask("shop", *resources.split())
        with denied("[admin.root]"):
            ask("root", "bank_pg")

    def test_lock_prefixes(self) -> None:
        node, owner = self.bed.node, {"client": 7}
        token = node.call("shop", "AcquireLock", name="shop/a", owner=owner).token
        calls: Dict[str, Dict[str, Any]] = {
            "AcquireLock": {"owner": owner}, "CheckLock": {"token": token}, "WatchLock": {},
            "ReleaseLock": {"owner": owner}}
        self.assertEqual(len(node.call("shop", "ListLocks", prefix="shop/").locks), 1)
        for prefix in ("", "shop"):
            with denied("locks = "):
                node.call("shop", "ListLocks", prefix=prefix)
        for call, fields in calls.items():
            for caller, name in (("shop", "shopping"), ("billing", "shop/a"), ("root", "shop/a")):
                with denied("locks = "):
                    node.call(caller, call, name=name, **fields)
            node.call("shop", call, name="shop/a", **fields)

    def test_agent_ids_and_resources(self) -> None:
        bed = self.enterContext(Testbed(POLICY))
        served = {"name": "bank_pg", "kind": "postgresql", "identity": "bank_pg"}
        for direct in (False, True):
            def connect(agent_id: str, **fields: Any) -> Any:
                link = bed.node.grpc("agent-probe")
                call = Direct(link, "LINK").call if direct else link.call
                return call("Connect", hello=hello(agent_id, **fields))

            with denied('agent_ids = ["agent-pg"]'):
                connect("agent-pg")
            with denied('resources = ["bank_pg"]'):
                connect("probe-1", configured=["spare_1", "bank_pg"])
            with denied('resources = ["bank_pg"]'):
                connect("probe-1", resources=[served])
            with denied():
                connect("probe-1", enforces_policy=False)
            welcome = connect(f"probe-{unique()}", configured=["spare_1"]).welcome
            self.assertEqual(welcome.policy.text, POLICY)

    def test_client_aborts_and_does_not_retry(self) -> None:
        entries: List[str] = []

        def work(tx: assent.Transaction) -> None:
            entries.append(unique())
            for resource in databases():
                tx.execute(resource, insert(entries[-1]))

        with self.assertRaisesRegex(assent.Aborted, "shop may not call Open") as raised:
            self.bed.client("shop").run(work)
        self.assertEqual(raised.exception.abort.branch_cause, assent.BranchCause.PERMISSION)
        self.assertEqual([stored_in(entry) for entry in entries], [[]])

    def test_denials_are_counted_and_logged_once(self) -> None:
        for server, call in ((self.bed.node, "Begin"), (self.bed.pg, "Open")):
            before = server.denials()
            for _ in range(3):
                with denied(f"access denied: anna may not call {call}: missing the role service"):
                    server.call("anna", call)
            self.assertEqual((server.denials(), server.denials("report")), (before + 3, 0))
            self.assertEqual(sum("access_denied" in line and "anna" in line
                                 for line in server.log.read_text().splitlines()), 1)

    def test_audit(self) -> None:
        bed = self.enterContext(Testbed(POLICY))
        bed.ctl("reports", "ask", "SELECT 4711 AS n")
        bed.ctl("anna", "backup", "saved")
        self.assertIn("access denied", bed.ctl("prometheus", "backup", "denied", exits=[1]))
        acts = bed.node.call("anna", "ListActs").acts
        self.assertEqual([(enum_name(act, "kind"), act.who.split()[-1]) for act in acts
                          if act.ends in (0, act.number)],
                         [("BACKUP", "anna"), ("ASK", "reports"), ("APPLY_POLICY", "root")])
        self.assertIn("SELECT 4711", str(acts[1]))
        bed.ctl("anna", "audit", "verify")

    def test_second_person_is_another_current_operator(self) -> None:
        anna = {"operator.anna": {"identities": ["anna", "anna-laptop"]}}
        bed = self.enterContext(Testbed(policy({**anna, "operator.ben": {}}), two_person=True))
        # An orphan: the branch of another incarnation of this cluster.
        gid = f"assent:{bed.name}.028q5cu4qnjff.0000.00000001.00000001:A.bank_pg.000.0000"
        database = databases()["bank_pg"]
        database.run("SET ROLE ordinary", "BEGIN", insert(unique()), f"PREPARE TRANSACTION '{gid}'")
        request = {"gid": gid, "known_outcome": True, "reason": "the order was cancelled"}
        request["plan"] = bed.node.call("ben", "Resolve", **request).plan
        self.assertIn("ben", bed.node.call("ben", "Resolve", **request).asked_by)
        with denied():
            bed.node.call("prometheus", "Resolve", **request)
        bed.apply(policy({**anna, "monitor.ben": {}}))
        for caller in ("anna", "anna-laptop"):
            self.assertTrue(bed.node.call(caller, "Resolve", **request).asked_by, caller)
        self.assertIn((gid,), database.prepared())
        self.assertFalse(bed.node.call("root", "Resolve", **request).asked_by)
        self.assertNotIn((gid,), database.prepared())
