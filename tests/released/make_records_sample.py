"""Writes the sample of test_stored_records.py. CONTRIBUTING.md has the command.

The archive has a folder ENGINE/FORM for each engine. In the form `log`, every record is in the log.
The form `snapshot` continues that history until a snapshot holds its state and archived keys.
Each folder has the stored data, a backup, and the replies of the release in expected.json."""
import argparse
import json
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any, Dict
from unittest import mock

import psycopg2
from address import HOST
from cluster import wait_until
from policies import policy
from sample_cluster import ENGINES, SampleCluster
from testbed import databases, insert, unique

GRANTS = {"service.shop": {"write": ["bank_pg", "bank_my"]}}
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

    def begin_parallel(self, key: str) -> Any:
        begun = self.bed.begin("shop", protocol="PROTOCOL_PARALLEL", client_key=key)
        for resource in databases():
            self.bed.open("shop", begun, resource, insert(unique()))
        return begun

    def run_parallel(self) -> None:
        """STAGE followed by DECIDE-C, and by DECIDE-A."""
        committed = self.begin_parallel("parallel")
        assert self.bed.commit("shop", committed) == "COMMITTED"
        aborted = self.begin_parallel("")
        # PostgreSQL refuses to prepare after NOTIFY.
        self.bed.open("shop", aborted, "bank_pg", "SELECT pg_notify('a', 'b')", insert(unique()))
        assert self.bed.commit("shop", aborted) == "ABORTED"
        assert self.proposals("abort") == 1
        wait_until("both have ended", lambda: not any(d.prepared() for d in databases().values()))
        self.expected["keys"]["parallel"] = committed.gtrid
        self.expected["outcomes"].update({committed.gtrid: "COMMITTED", aborted.gtrid: "ABORTED"})

    def leave_staged(self) -> None:
        """Two STAGE records without a decision. MariaDB prepares only the first transaction, and
        its agent stays down."""
        bed, stopped = self.bed, self.bed.directory / "stopped"
        bed.my.stop()
        with mock.patch.dict(bed.environment, ASSENT_STOP_AT="agent.prepare.after",
                             ASSENT_STOP_FILE=str(stopped)):
            bed.my.start()
        bed.wait_until_ready()
        staged = {key: self.begin_parallel(key) for key in ("all-prepared", "one-prepared")}
        with ThreadPoolExecutor() as pool:
            pool.submit(bed.commit, "shop", staged["all-prepared"])
            wait_until("MariaDB has prepared", stopped.exists)
            bed.my.freeze()
            pool.submit(bed.commit, "shop", staged["one-prepared"])
            wait_until("PostgreSQL has prepared",
                       lambda: len(databases()["bank_pg"].prepared()) == 2)
            self.commit_keys(range(3))  # Their decisions follow both STAGE records in the log.
            bed.node.stop()
        bed.my.stop()
        for key, begun in staged.items():
            self.expected["staged"][key] = {"gtrid": begun.gtrid, "xids": {
                resource: xid for resource, xid in prepared_xids() if begun.gtrid in xid}}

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
        self.bed.node.stop()

    def save(self, folder: Path) -> None:
        bed = self.bed
        folder.mkdir(parents=True)
        bed.start_node()
        for gtrid, outcome in self.expected["outcomes"].items():
            assert bed.outcome(gtrid) == outcome, f"the release has not stored {gtrid}"
        bed.ctl("root", "backup", str(folder / "group.backup"))
        self.expected["audit"] = bed.ctl_json("root", "audit", "list")["acts"]
        for server in bed.servers:
            server.stop()
        bed.save(folder)
        (folder / "expected.json").write_text(json.dumps(self.expected, indent=1))


def prepared_xids() -> list[tuple[str, str]]:
    """The resource and the SQL literal of each prepared branch."""
    postgresql, mariadb = databases().values()
    return [*(("bank_pg", f"'{gid}'") for gid, in postgresql.prepared()),
            *(("bank_my", f"'{data[:size].decode()}','{data[size:].decode()}',{format_id}")
              for format_id, size, _, data in mariadb.prepared())]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("archive", type=Path, help="the .tar.xz file to create")
    archive = parser.parse_args().archive
    if archive.exists():
        parser.error(f"{archive} exists, and a released sample never changes; name another file")
    with tempfile.TemporaryDirectory() as folder:
        for engine in ENGINES:
            databases.cache_clear()  # Each history leaves prepared branches.
            with SampleCluster(engine) as bed:
                bed.create()
                history = History(bed)
                history.apply_policies()
                history.run_one_phase()
                history.run_parallel()
                history.leave_staged()
                history.save(Path(folder, engine, "log"))
                history.archive_keys()
                history.save(Path(folder, engine, "snapshot"))
        subprocess.run(["tar", "-cf", archive, "-I", "xz -9", "-C", folder, *ENGINES], check=True)


if __name__ == "__main__":
    main()
