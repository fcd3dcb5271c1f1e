"""Record sets 3 to 6 as the releases stored them: the access policy, one-phase outcomes, archived
idempotency keys, STAGE and resource histories. make_records_sample.py describes the samples."""
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from assent_testkit.programs import BIN, ENVIRONMENT, ROOT
from assent_testkit.testbed import databases, denied, enum_name, insert, stored_in, unique
from assent_testkit.waiting import wait_until
from assent_testkit.wire import Refused, Stream
from sample_cluster import SampleCluster

KEYS_PER_MESSAGE = 100


def prepare(resource: str, xid: str, sql: str) -> None:
    """The sample has no database files, so the test creates its prepared branches again."""
    if resource == "bank_pg":
        statements = ["SET ROLE ordinary", "BEGIN", sql, f"PREPARE TRANSACTION {xid}"]
    else:
        statements = [f"XA START {xid}", sql, f"XA END {xid}", f"XA PREPARE {xid}"]
    databases()[resource].run(*statements)


class Shared:
    """Nested, so that unittest does not run the base classes."""

    class Records(unittest.TestCase):
        release: str
        engine: str
        form: str

        def setUp(self) -> None:
            self.bed = SampleCluster(self.engine)
            self.addCleanup(self.bed.close)
            folder = self.bed.enter_context(tempfile.TemporaryDirectory())
            name = f"{self.engine}/{self.form}"
            archive = ROOT / f"tests/testdata/released/{self.release}/records.tar.xz"
            subprocess.run(["tar", "-xf", archive, "-C", folder, name], check=True)
            self.sample = Path(folder, name)
            self.expected = json.loads((self.sample / "expected.json").read_text())

        def assert_state(self) -> None:
            """The state that both the stored data and a backup hold."""
            bed, expected = self.bed, self.expected
            self.assertEqual(bed.ctl("root", "policy", "show"), expected["policy"]["text"])
            bed.node.wait_for("access_policy_version", expected["policy"]["version"])
            with denied():
                bed.begin("stranger")
            self.assertEqual(bed.ctl_json("root", "audit", "list")["acts"], expected["audit"])
            for undecided in expected["unreported"], *expected["staged"].values():
                self.assertEqual(bed.outcome(undecided["gtrid"]), "UNKNOWN")
            self.assert_keys()

        def assert_keys(self) -> None:
            stream, keys = Stream(self.bed.node.grpc("shop")), list(self.expected["keys"].items())
            for start in range(0, len(keys), KEYS_PER_MESSAGE):
                batch = dict(enumerate(keys[start:start + KEYS_PER_MESSAGE], start + 1))
                answers = stream.exchange(calls=[{"id": number, "begin": {"client_key": key}}
                                                 for number, (key, _) in batch.items()]).answers
                while len(answers) < len(batch):
                    answers.extend(next(stream.replies).answers)
                self.assertEqual(
                    {batch[one.id][0]: one.begin.gtrid for one in answers
                     if enum_name(one.begin, "outcome") == "OUTCOME_COMMITTED"},
                    dict(batch.values()))
            # Each service has its own keys.
            self.assertFalse(self.bed.begin("billing", client_key="invoice-0").outcome)

        def assert_restores(self, backup: Path) -> None:
            self.bed.restore(backup)
            self.bed.start_node()
            self.assert_state()
            # A restore keeps only logged decisions. A one-phase gtrid has an odd sequence number.
            for gtrid, outcome in self.expected["outcomes"].items():
                kept = outcome == "COMMITTED" and int(gtrid[-1], 32) % 2 == 0
                self.assertEqual(self.bed.outcome(gtrid), "COMMITTED" if kept else "UNKNOWN", gtrid)

        def test_stored_data_opens(self) -> None:
            bed, outcomes = self.bed, self.expected["outcomes"]
            bed.load(self.sample)
            bed.start_node()
            self.assert_state()
            self.assertEqual({gtrid: bed.outcome(gtrid) for gtrid in outcomes}, outcomes)
            # Only the stored key of the policy can verify this token.
            reply = bed.node.call("shop", "Commit", local_commit="LOCAL_COMMIT_NEVER",
                                  **self.expected["unreported"])
            self.assertEqual(enum_name(reply, "outcome"), "OUTCOME_ABORTED")

        def test_agents_enforce_the_stored_policy_without_a_coordinator(self) -> None:
            self.bed.load(self.sample)
            for resource, agent in self.bed.agents.items():
                agent.start()
                agent.wait_for("access_policy_version", self.expected["policy"]["version"])
                with denied():
                    agent.call("stranger", "Open", resource=resource,
                               gtrid=self.expected["unreported"]["gtrid"])

        def test_backup_is_restored(self) -> None:
            self.assert_restores(self.sample / "group.backup")

    class Raft(Records):
        engine = "raft"

        def test_offline_backup_is_restored(self) -> None:
            backup = self.sample / "offline.backup"
            subprocess.check_output([BIN / "assentd", "backup", self.sample / "node1", backup],
                                    env=ENVIRONMENT)
            self.assert_restores(backup)

    class Staged(Records):
        release = "b9a1a7c"

        def test_staged_transactions_are_recovered(self) -> None:
            bed, staged = self.bed, self.expected["staged"]
            entries = {key: unique() for key in staged}
            bed.load(self.sample)
            bed.start_node()
            for key, transaction in staged.items():
                with self.assertRaisesRegex(Refused, "^ALREADY_EXISTS"):
                    bed.begin("shop", client_key=key)
                for resource, xid in transaction["xids"].items():
                    prepare(resource, xid, insert(entries[key]))
            for agent in bed.agents.values():
                agent.start()
            wait_until("no branch is prepared",
                       lambda: not any(one.prepared() for one in databases().values()))
            self.assertEqual(
                {key: (bed.outcome(staged[key]["gtrid"]), stored_in(entry))
                 for key, entry in entries.items()},
                {"all-prepared": ("COMMITTED", ["bank_pg", "bank_my"]),
                 "one-prepared": ("ABORTED", [])})

    class StagedRaft(Staged, Raft):
        def test_operator_gives_up_a_vote_that_never_arrives(self) -> None:
            bed, gtrid = self.bed, self.expected["staged"]["all-prepared"]["gtrid"]
            bed.load(self.sample)
            bed.start_node()
            resolve = ("root", "resolve", gtrid, "--rollback", "--yes", "--reason", "lost")
            self.assertIn("may have received COMMITTED", bed.ctl(*resolve, exits=[1]))
            self.assertIn("abort is proposed", bed.ctl(*resolve, "--known-outcome", exits=[0, 3]))
            wait_until("the abort is logged", lambda: bed.outcome(gtrid) == "ABORTED")

    class Histories(Records):
        release = "83dad9e"

        def test_histories_are_kept_and_enforced(self) -> None:
            bed = self.bed
            bed.load(self.sample)
            bed.start_node()
            self.assertEqual(bed.histories(), self.expected["histories"])
            for resource, agent in bed.agents.items():
                agent.start()
                wait_until("a different database is refused",
                           lambda: bool(bed.resource(resource).refused))


class StagedRaftLog(Shared.StagedRaft):
    form = "log"


class StagedRaftSnapshot(Shared.StagedRaft):
    form = "snapshot"


class StagedEtcdLog(Shared.Staged):
    engine, form = "etcd", "log"


class StagedEtcdSnapshot(Shared.Staged):
    engine, form = "etcd", "snapshot"


class HistoriesRaftLog(Shared.Histories, Shared.Raft):
    form = "log"


class HistoriesRaftSnapshot(Shared.Histories, Shared.Raft):
    form = "snapshot"


class HistoriesEtcdLog(Shared.Histories):
    engine, form = "etcd", "log"


class HistoriesEtcdSnapshot(Shared.Histories):
    engine, form = "etcd", "snapshot"
