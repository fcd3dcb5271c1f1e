"""A one-node cluster whose stored state can be saved to a folder, and started from one."""
import shutil
import subprocess
from pathlib import Path
from typing import Any, Dict

from assent_testkit.programs import ENVIRONMENT, ROOT
from assent_testkit.testbed import Testbed, databases, enum_name, retry

ENGINES = ("raft", "etcd")


class SampleCluster(Testbed):
    """Entering it starts no server of Assent."""

    def __init__(self, engine: str) -> None:
        super().__init__(engine=engine, cluster="bank",
                         cluster_uuid="5a3b1c52-7d0e-4f6a-9b21-3c8e6d4f0a17")
        databases()["bank_my"].run("GRANT CREATE ON bank.* TO ordinary")
        self.my.tables += "witness = true\n"  # Parallel commit requires it.

    def __enter__(self) -> "SampleCluster":
        return self

    def create(self) -> None:
        """Starts a new cluster."""
        super().__enter__()

    def save(self, folder: Path) -> None:
        """The servers must be stopped."""
        for server in self.servers:
            if server.options["data_dir"]:
                shutil.copytree(server.options["data_dir"], folder / server.name)
        if self._on_etcd:
            self.etcdctl("snapshot", "save", str(folder / "etcd.snapshot"))

    def load(self, folder: Path) -> None:
        shutil.copytree(folder, self.directory, dirs_exist_ok=True)
        if self._on_etcd:
            self.etcdctl("snapshot", "restore", str(folder / "etcd.snapshot"),
                         f"--data-dir={self.directory}/etcd")
            self._connect_to_etcd()
            # docs/operations/engines.md: no coordinator ran when the snapshot was taken.
            self.etcdctl("del", "assent/bank/group/etcd")

    def restore(self, backup: Path) -> None:
        if self._on_etcd:
            self._connect_to_etcd()
        self.node.initialize("--restore", str(backup))

    def etcdctl(self, *arguments: str) -> str:
        folder = subprocess.check_output([ROOT / "tests/support/fetch-etcd", "--cached"], text=True)
        endpoints = [f"--endpoints={one}" for one in self.node.options.get("etcd_endpoints", [])]
        done = subprocess.run(
            [f"{folder.strip()}/etcdctl", "--command-timeout=60s", "--dial-timeout=60s", *endpoints,
             *arguments], env=ENVIRONMENT, text=True, capture_output=True)
        assert done.returncode == 0, done
        return done.stdout

    def start_node(self) -> None:
        self.node.start()
        retry(lambda: self.leader().call("root", "List"))

    def begin_one_phase(self) -> Any:
        session = {"finisher": "FINISHER_APP", "connection_id": "1", "mark": "m", "tells": True}
        branches = [{"resource": "bank_pg", "app_held": session}]
        while not (begun := self.begin("shop", one_phase=True, branches=branches)).one_phase:
            self.node.call("shop", "Rollback", gtrid=begun.gtrid)
        return begun

    def resource(self, name: str) -> Any:
        found, = (one for one in self.node.call("root", "GetStatus").resources if one.name == name)
        return found

    def histories(self) -> Dict[str, Any]:
        """The history of each database, as the log records it."""
        return {name: {"torn": self.ctl_json("root", "resource", "torn", name, exits=(0, 3)),
                       **{field: getattr(self.resource(name), field)
                          for field in ("identity", "generation", "loss", "loss_proven")}}
                for name in self.agents}

    def transaction(self, gtrid: str) -> Any:
        return self.node.call("root", "Get", gtrid=gtrid).transaction

    def outcome(self, gtrid: str) -> str:
        return enum_name(self.transaction(gtrid), "outcome").removeprefix("OUTCOME_")
