"""A transaction belongs to the service that began it. `rival` has the same grants as `shop`."""
import json
import os
import subprocess
import unittest
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, Callable, Dict, List, Tuple

import assent
from assent_testkit.policies import LEAST_PRIVILEGE, policy, tls_options
from assent_testkit.testbed import (Daemon, Testbed, databases, denied, enum_name, insert,
                                    stored_in, unique)
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.wire import Direct, Refused

RIVAL = {"service.rival": LEAST_PRIVILEGE["service.shop"]}


def check_gtrid_gives_nothing(bed: Testbed) -> None:
    begun, entry = bed.begin("shop", branches=[{"resource": "bank_pg"}]), unique()
    gtrid, branch = begun.gtrid, begun.branches[0]
    registered = {"gid": branch.gid, "agent_incarnation": branch.agent_incarnation,
                  "remaining_ms": begun.remaining_ms}
    new = {"gtrid": gtrid, "resource": "bank_pg", "open_id": "1"}
    calls: List[Tuple[Daemon, str, Dict[str, Any]]] = [
        (bed.pg, "Open", new), (bed.pg, "Open", registered),
        (bed.pg, "Enlist", {**new, "app_held": {}}),
        (bed.pg, "Vote", {"gid": branch.gid, "app_held": {}}),
        (bed.node, "StartJoin", {"gtrid": gtrid, "join_id": "1"}),
        (bed.node, "FinishJoin", {"gtrid": gtrid, "join_id": "1", "failure": {"message": "no"}}),
        (bed.node, "AwaitJoin", {"gtrid": gtrid}),
        (bed.node, "AddBranch", {"gtrid": gtrid, "open_id": "1",
                                 "branch": {"resource": "bank_pg", "app_held": {}}}),
        (bed.node, "Rollback", {"gtrid": gtrid})]
    for token in ("", "0" * 32, begun.token[:-1], bed.begin("rival").token):
        for server, call, fields in calls:
            with denied(f"rival may not call {call}"):
                server.call("rival", call, token=token, **fields)
        with denied():
            bed.node.call("rival", "AcquireLock", name="shop/a", owner={"gtrid": gtrid},
                          transaction_token=token)
    for call in ("Get", "Commit"):
        with denied():
            bed.node.call("rival", call, gtrid=gtrid)
    bed.open("shop", begun, "bank_pg", insert(entry), **registered)
    assert bed.commit("shop", begun) == "COMMITTED"
    assert stored_in(entry) == ["bank_pg"]


def check_only_the_opener_executes(bed: Testbed) -> None:
    for opener, other in (("shop", "rival"), ("rival", "shop")):
        begun, entry = bed.begin("shop"), unique()
        gid = bed.open(opener, begun, "bank_pg", "SELECT 'private'", open_id="1").gid
        connection = bed.pg.grpc(other)
        for seq, sql in ((1, "SELECT 'private'"), (2, insert(entry))):  # Stored reply, new work.
            request = {"gid": gid, "seq": seq, "statements": [{"sql": sql}]}
            for call in ("Execute", "ExecuteStream"):
                with denied(f"{other} may not call {call}"):
                    connection.call(call, **request)
            with denied():
                Direct(connection, "BRANCHES").call("Execute", **request)
            with denied():
                bed.pg.http(other).call(("post", "/v1/branches/{gid}/execute"), **request)
        with suppress(Refused):  # A repeated open_id must not return the opener's reply.
            assert bed.open(other, begun, "bank_pg", "SELECT 'private'", open_id="1").gid != gid
        bed.pg.call(f"{opener}#2", "Execute", **request)
        assert bed.commit("shop", begun) == "COMMITTED"
        assert stored_in(entry) == ["bank_pg"]


def check_keys_are_scoped(bed: Testbed) -> None:
    key, first = unique().ljust(128, "k"), {}
    for caller in ("shop", "rival"):
        first[caller] = bed.begin(caller, client_key=key)
        assert not first[caller].outcome, "the key is shared"
        bed.open(caller, first[caller], "bank_pg", insert(unique()))
        assert bed.commit(caller, first[caller]) == "COMMITTED"
    for caller, begun in first.items():
        assert bed.begin(caller, client_key=key).gtrid == begun.gtrid


class Ownership(unittest.TestCase):
    bed: Testbed

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cls.enterClassContext(Testbed(policy(RIVAL)))

    def test_gtrid_gives_nothing(self) -> None:
        check_gtrid_gives_nothing(self.bed)

    def test_only_the_opener_executes(self) -> None:
        check_only_the_opener_executes(self.bed)

    def test_idempotency_keys_are_scoped(self) -> None:
        check_keys_are_scoped(self.bed)

    def test_live_key_blocks_only_its_service(self) -> None:
        begun = self.bed.begin("shop", client_key="live")
        self.bed.begin("rival", client_key="live")
        with self.assertRaisesRegex(Refused, "ALREADY_EXISTS"):
            self.bed.begin("shop#2", client_key="live")
        shown = self.bed.node.call("shop", "Get", gtrid=begun.gtrid).transaction
        self.assertEqual(shown.client_key, "live")

    def test_join_keys_are_scoped(self) -> None:
        with self.bed.client("shop").transaction() as tx:
            results = [self.bed.client(caller).run_joined(tx.headers(), lambda _: number, key="k")
                       for number, caller in enumerate(["billing", "rival"] * 2)]
        self.assertEqual(results, [0, 1, 0, 1])

    def test_only_the_owner_releases_a_chained_transaction(self) -> None:
        bed = self.bed
        begun = bed.node.call("shop", "Commit", gtrid=bed.begin("shop").gtrid, next={}).next
        with suppress(Refused):
            bed.node.call("rival", "ReportFinished", unused=[begun.gtrid])
        bed.open("billing", begun, "bank_my", insert(unique()))
        self.assertEqual(bed.commit("shop", begun), "COMMITTED")

    def test_a_later_leader_takes_a_one_phase_outcome_only_with_the_token(self) -> None:
        bed = self.bed
        session = {"finisher": "FINISHER_APP", "connection_id": "1", "mark": "m", "tells": True}
        branches = [{"resource": "bank_pg", "app_held": session}]
        while not (begun := bed.begin("shop", one_phase=True, branches=branches)).one_phase:
            bed.node.call("shop", "Rollback", gtrid=begun.gtrid)
        bed.node.stop()
        bed.node.start()
        bed.wait_until_ready()
        bed.node.call("rival", "ReportFinished", gids=[begun.branches[0].gid])
        # A service that has the context misleads only itself with the xid of another commit.
        evidence = databases()["bank_pg"].run(
            "SELECT format('xid=%s@%s sys=%s db=%s tli=1', pg_current_xact_id(), encode("
            "timestamptz_send(pg_postmaster_start_time()) || "
            "timestamptz_send(pg_stat_get_bgwriter_stat_reset_time()), 'hex'), system_identifier,"
            " oid) FROM pg_control_system(), pg_database WHERE datname = current_database()")[0][0]
        sent = {"local_commit": "LOCAL_COMMIT_SENT",
                "tickets": [{"gid": begun.branches[0].gid, "evidence": evidence}]}
        self.assertEqual(bed.commit("rival", begun, token=begun.token, **sent), "COMMITTED")
        self.assertEqual(bed.commit("shop", begun), "UNKNOWN")
        never = {"local_commit": "LOCAL_COMMIT_NEVER"}
        self.assertEqual(bed.commit("rival", begun, **never), "UNKNOWN")
        self.assertEqual(bed.commit("shop", begun, token=begun.token, **never), "ABORTED")

    def test_owner_and_joiner_need_no_token(self) -> None:
        bed, entry = self.bed, unique()
        begun = bed.begin("shop")
        bed.open("shop", begun, "bank_pg", insert(entry), token="")
        bed.node.call("shop", "AcquireLock", name="shop/b", owner={"gtrid": begun.gtrid})
        bed.node.call("billing", "StartJoin", gtrid=begun.gtrid, join_id="1", token=begun.token)
        bed.open("billing", begun, "bank_my", insert(entry), token="")
        bed.node.call("billing", "FinishJoin", gtrid=begun.gtrid, join_id="1")
        bed.node.call("billing", "Get", gtrid=begun.gtrid)
        with denied("billing may not call Commit"):
            bed.commit("billing", begun)
        self.assertEqual(bed.commit("shop", begun), "COMMITTED")
        self.assertEqual(stored_in(entry), ["bank_pg", "bank_my"])

    def test_token_adds_no_grant_and_is_not_shown(self) -> None:
        bed = self.bed
        begun = bed.begin("shop")
        with denied('write = ["bank_pg"]'):
            bed.open("billing", begun, "bank_pg")
        with denied('write = ["bank_pg"]'):
            bed.node.call("billing", "AddBranch", gtrid=begun.gtrid, token=begun.token, open_id="1",
                          branch={"resource": "bank_pg", "app_held": {}})
        for text in (str(bed.node.call("root", "Get", gtrid=begun.gtrid)),
                     bed.node.http("root").fetch("/console/now")[1],
                     *(server.log.read_text() for server in bed.servers)):
            self.assertNotIn(begun.token, text)

    def test_python_joiner_on_its_own_connection(self) -> None:
        entry, billing = unique(), self.bed.client("billing")
        connection = self.enterContext(closing(databases()["bank_pg"].connect()))
        connection.cursor().execute("SET ROLE ordinary")
        connection.autocommit = False
        shop = self.bed.client("shop")
        with billing.transaction() as tx:
            tx.execute("bank_my", insert(entry))
            with shop.join(tx.headers(), connections={"bank_pg": connection}) as joined:
                joined.lock("shop/c")
                connection.cursor().execute(insert(entry))
            bare = {"assent-transaction": f"{tx.gtrid};remaining-ms=60000"}
            with self.assertRaisesRegex(assent.Error, "access denied"):
                self.bed.client("rival").join(bare).begin()
        self.assertEqual(stored_in(entry), ["bank_pg", "bank_my"])

    @unittest.skipUnless(os.getenv("ASSENT_NODE"), "the Node.js client's packages are missing")
    def test_node_joiner(self) -> None:
        bed, entry = self.bed, unique()
        with bed.client("shop").transaction() as tx:
            tx.execute("bank_pg", insert(entry))
            job = {"coordinators": bed.addresses, "agent": bed.my.options["listen"],
                   "files": list(tls_options("billing").values()), "headers": tx.headers(),
                   "sql": insert(entry)}
            subprocess.run([os.environ["ASSENT_NODE"], Path(__file__).with_name("joiner.js")],
                           input=json.dumps(job), text=True, check=True, timeout=HANG_TIMEOUT)
        self.assertEqual(stored_in(entry), ["bank_pg", "bank_my"])


class Transitions(unittest.TestCase):
    def test_work_and_keys_survive_adoption(self) -> None:
        bed, committed = self.enterContext(Testbed()), {}
        for mode in ("report", "enforce", "report"):
            key, entry = unique(), unique()
            begun = committed[key] = bed.begin("shop", client_key=key)
            gid = bed.open("shop", begun, "bank_pg").gid
            bed.apply(policy(RIVAL, mode))
            with self.assertRaisesRegex(Refused, "ALREADY_EXISTS"):
                bed.begin("shop", client_key=key)
            bed.pg.call("shop", "Execute", gid=gid, seq=1, statements=[{"sql": insert(entry)}])
            bed.open("billing", begun, "bank_my", insert(entry))
            self.assertEqual(bed.commit("shop", begun), "COMMITTED")
            self.assertEqual(stored_in(entry), ["bank_pg", "bank_my"])
            for key, begun in committed.items():
                self.assertEqual(bed.begin("shop", client_key=key).gtrid, begun.gtrid, mode)

    def test_next_term_keeps_scopes_and_reveals_only_the_outcome(self) -> None:
        bed = self.enterContext(Testbed(policy(RIVAL)))
        begun = bed.begin("shop", client_key="private", label="private")
        bed.open("shop", begun, "bank_pg", insert(unique()))
        self.assertEqual(bed.commit("shop", begun), "COMMITTED")
        bed.node.stop()
        bed.node.start()
        bed.wait_until_ready()
        self.assertEqual(bed.commit("shop", begun), "COMMITTED")
        self.assertEqual(bed.begin("shop", client_key="private").gtrid, begun.gtrid)
        self.assertFalse(bed.begin("rival", client_key="private").outcome)
        shown = bed.node.call("rival", "Get", gtrid=begun.gtrid).transaction
        self.assertEqual(enum_name(shown, "outcome"), "OUTCOME_COMMITTED")
        self.assertNotIn("private", str(shown))


class SeededBugs(unittest.TestCase):
    def expect_failure(self, mutant: str, check: Callable[[Testbed], None], text: str) -> None:
        bed = self.enterContext(Testbed(policy(RIVAL), mutant=mutant))
        self.assertRaisesRegex(AssertionError, text, check, bed)

    def test_any_token(self) -> None:
        self.expect_failure("any_token", check_gtrid_gives_nothing, "the call was allowed")

    def test_any_opener(self) -> None:
        self.expect_failure("any_opener", check_only_the_opener_executes, "the call was allowed")

    def test_shared_keys(self) -> None:
        self.expect_failure("shared_keys", check_keys_are_scoped, "the key is shared")
