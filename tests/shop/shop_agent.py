"""The agent of the orders database, with the example's destinations."""
import os
import signal
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Iterator

from assent_testkit.cluster import Cluster, wait_until

RESOURCE = "bank_pg"


def _descendants(pid: int) -> Iterator[int]:
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(FileNotFoundError, ProcessLookupError):
            for child in map(int, children.read_text("ascii").split()):
                yield child
                yield from _descendants(child)


def running_agents() -> Iterator[int]:
    """Those that this process has started."""
    for pid in _descendants(os.getpid()):
        with suppress(FileNotFoundError, ProcessLookupError):
            if Path(f"/proc/{pid}/exe").readlink().name == "assent-agent":
                yield pid


def _command_of(pid: int) -> list[str]:
    """Ends with the configuration file. Empty if the process has exited."""
    with suppress(FileNotFoundError, ProcessLookupError):
        return Path(f"/proc/{pid}/cmdline").read_text("utf-8").split("\0")[:-1]
    return []


class OrdersAgent:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._command, = (command for command in map(_command_of, running_agents())
                          if f'"{RESOURCE}"' in Path(command[-1]).read_text("utf-8"))

    def add_destinations(self, tables: Path, port: int, secret: str) -> None:
        config = Path(self._command[-1])
        secret_file = config.with_name("webhook-secret")
        secret_file.touch(0o600)
        secret_file.write_text(secret, "ascii")
        text = (tables.read_text("utf-8").replace('"orders"', f'"{RESOURCE}"')
                .replace(":8002/", f":{port}/")
                .replace('secret_env = "WEBHOOK_SECRET"', f'secret_file = "{secret_file}"'))
        config.write_text(config.read_text("utf-8") + text, "utf-8")
        self.kill_and_restart()
        wait_until("the outbox is installed", lambda: self._assentctl(
            "resource", "init", RESOURCE, "--outbox", "--inbox"))
        wait_until("the cluster is healthy", lambda: self._assentctl("status"))

    def kill_and_restart(self) -> None:
        pid, = (pid for pid in running_agents() if _command_of(pid) == self._command)
        os.kill(pid, signal.SIGKILL)
        wait_until("the agent has exited",
                   lambda: len(list(Path(f"/proc/{pid}/task").glob("*"))) <= 1)
        self._cluster.restart(self._command)

    def _assentctl(self, *words: str) -> bool:
        command = [f"{os.environ['ASSENT_BIN']}/assentctl", "--endpoint",
                   self._cluster.coordinators, *words]
        return subprocess.run(command, capture_output=True).returncode == 0
