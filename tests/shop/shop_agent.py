"""The agent of the orders database, with the example's destinations."""
import os
import subprocess
from pathlib import Path

from assent_testkit.cluster import Cluster
from assent_testkit.waiting import wait_until

RESOURCE = "bank_pg"


class OrdersAgent:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._agent = cluster.agent_of[RESOURCE]

    def add_destinations(self, tables: Path, port: int, secret: str) -> None:
        secret_file = self._cluster.members.directory / "webhook-secret"
        secret_file.touch(0o600)
        secret_file.write_text(secret, "ascii")
        text = (tables.read_text("utf-8").replace('"orders"', f'"{RESOURCE}"')
                .replace(":8002/", f":{port}/")
                .replace('secret_env = "WEBHOOK_SECRET"', f'secret_file = "{secret_file}"'))
        self._agent.tables += text
        self.kill_and_restart()
        wait_until("the outbox is installed", lambda: self._assentctl(
            "resource", "init", RESOURCE, "--outbox", "--inbox"))
        wait_until("the cluster is healthy", lambda: self._assentctl("status"))

    def kill_and_restart(self) -> None:
        self._agent.stop()
        self._agent.start()

    def _assentctl(self, *words: str) -> bool:
        command = [f"{os.environ['ASSENT_BIN']}/assentctl", "--endpoint",
                   self._cluster.coordinators, *words]
        return subprocess.run(command, capture_output=True).returncode == 0
