"""Writes the sample of test_stored_records.py. CONTRIBUTING.md has the command.

The archive has a folder ENGINE/FORM for each engine. In the form `log`, every record is in the log.
The form `snapshot` continues that history until a snapshot holds its state and archived keys.
Each folder has the stored data, a backup, and the replies of the release in expected.json.
The sample of b9a1a7c, which has parallel commits, was written by this file as of 83dad9e."""
import argparse
import base64
import json
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any, Dict

import psycopg2
from assent_testkit.policies import policy
from assent_testkit.ports import HOST
from assent_testkit.programs import toml
from assent_testkit.testbed import databases, insert, unique
from assent_testkit.waiting import wait_until
from sample_cluster import ENGINES, SampleCluster

GRANTS = {"service.shop": {"write": ["bank_pg", "bank_my"]},
          "agent.agent-my": {"resources": ["bank_my", "pay"]}}
# The coordinator archives 8,192 keys at once. The remainder causes further snapshots.
KEYS = 9_500


class History:
    def __init__(self, bed: SampleCluster) -> None:
        self.bed = bed
        self.expected: Dict[str, Any] = {"outcomes": {}, "keys": {}, "staged": {}}

    def proposals(self, kind: str) -> float:
        return self.bed.node.metric(f'log_proposals_total{{kind="{kind}"}}') or 0

    def apply_policies(self) -> None:
        self.bed.apply(policy(mode="report"))
        text = policy(GRANTS)
        self.expected["policy"] = {"text": text, "version": self.bed.apply(text)}

    def run_one_phase(self) -> None:
        """Commits, an abort, and a transaction whose outcome is never logged."""
        unreported = self.bed.begin_one_phase()
        self.expected["unreported"] = {"gtrid": unreported.gtrid, "token": unreported.token}
        connection = psycopg2.connect(host=HOST, port=databases()["bank_pg"].port, user="ordinary",
                                      dbname="bank")
        connection.autocommit = True
        with closing(connection), self.bed.client("shop") as client:
            for _ in range(10):
                with client.transaction(one_phase=True, connections={"bank_pg": connection}) as tx:
                    connection.cursor().execute(insert(unique()))
                self.expected["outcomes"][tx.gtrid] = "COMMITTED"
        assert self.proposals("decision") < 5, "the commits used two phases"
        aborted, batches = self.bed.begin_one_phase(), self.proposals("one_phase_end")
        assert self.bed.commit("shop", aborted, local_commit="LOCAL_COMMIT_NEVER") == "ABORTED"
        self.expected["outcomes"][aborted.gtrid] = "ABORTED"
        wait_until("ONE-PHASE-END is logged", lambda: self.proposals("one_phase_end") > batches)

    def replace_databases(self) -> None:
        """Both resources lose a commit, and get a second generation. One loss is cleared."""
        bed = self.bed
        wait_until("both have a history",
                   lambda: all(one["generation"] for one in bed.histories().values()))
        with bed.client("shop") as client, client.transaction() as tx:
            for resource in databases():
                tx.execute(resource, insert(unique()))
        self.expected["outcomes"][tx.gtrid] = "COMMITTED"
        old = databases()
        databases.cache_clear()
        databases()["bank_my"].run("GRANT ALL ON bank.* TO ordinary")
        for resource, agent in bed.agents.items():
            agent.stop()
            agent.tables = agent.tables.replace('identity = "', 'identity = "new_').replace(
                f"port = {old[resource].port}", f"port = {databases()[resource].port}")
            agent.start()
            wait_until("the new server is refused", lambda: bool(bed.resource(resource).refused))
            bed.ctl("root", "resource", "accept", resource, "--reason", "replaced",
                    exits=(0, 3))
            wait_until("the loss is logged", lambda: bool(bed.resource(resource).loss))
        bed.ctl("root", "resource", "clear", "bank_pg", "--reason", "repaired")

    def add_outbox(self) -> None:
        """The catalog's flags for an outbox and a service, and an audit entry of the outbox."""
        bed, secret = self.bed, self.bed.directory / "secret"
        secret.touch(0o600)
        secret.write_text("whsec_" + base64.b64encode(bytes(32)).decode())
        bed.my.stop()
        bed.my.tables += "[[service]]\n" + toml({
            "name": "pay", "resource": "bank_my", "url": f"http://{bed.new_address()}/",
            "secret_file": str(secret)})
        bed.my.start()
        bed.wait_until_ready()
        bed.ctl("root", "resource", "init", "bank_my", "--outbox")
        wait_until("the service has its agent", lambda: bool(bed.resource("pay").agents))
        bed.ctl("root", "outbox", "pause", "bank_my", "pay")

    def commit_keys(self, numbers: range) -> None:
        def commit(number: int) -> None:
            key = f"invoice-{number}"
            with client.transaction(client_key=key) as tx:
                tx.execute("bank_pg", insert(unique()))
            self.expected["keys"][key] = tx.gtrid

        with self.bed.client("shop") as client, ThreadPoolExecutor(4) as pool:
            list(pool.map(commit, numbers))

    def archive_keys(self) -> None:
        self.bed.node.options.update(snapshot_log_bytes=65_536, segment_bytes=65_536)
        self.bed.start_node()
        self.bed.pg.start()
        self.commit_keys(range(3, KEYS))

    def save(self, folder: Path) -> None:
        bed = self.bed
        folder.mkdir(parents=True)
        for server in bed.servers:
            server.stop()
        bed.start_node()
        for gtrid, outcome in self.expected["outcomes"].items():
            assert bed.outcome(gtrid) == outcome, f"the release has not stored {gtrid}"
        bed.ctl("root", "backup", str(folder / "group.backup"))
        self.expected["audit"] = bed.ctl_json("root", "audit", "list")["acts"]
        self.expected["histories"] = bed.histories()
        bed.node.stop()
        bed.save(folder)
        (folder / "expected.json").write_text(json.dumps(self.expected, indent=1))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("archive", type=Path, help="the .tar.xz file to create")
    archive = parser.parse_args().archive
    if archive.exists():
        parser.error(f"{archive} exists, and a released sample never changes; name another file")
    with tempfile.TemporaryDirectory() as folder:
        for engine in ENGINES:
            databases.cache_clear()  # Each history leaves an outbox.
            with SampleCluster(engine) as bed:
                bed.create()
                history = History(bed)
                history.apply_policies()
                history.replace_databases()
                history.add_outbox()
                history.run_one_phase()
                history.commit_keys(range(3))
                history.save(Path(folder, engine, "log"))
                history.archive_keys()
                history.save(Path(folder, engine, "snapshot"))
        subprocess.run(["tar", "-cf", archive, "-I", "xz -9", "-C", folder, *ENGINES], check=True)


if __name__ == "__main__":
    main()
