"""A whole system on this machine: a PostgreSQL, a MariaDB, three coordinators and two agents, as
assent-quickstart starts them. ASSENT_BIN is the directory of the programs."""
import atexit
import functools
import glob
import json
import os
import re
import shlex
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple, TypeVar

import psycopg2
import pymysql

T = TypeVar("T")

_START_MAX = 120.0
HANG_TIMEOUT = 60.0  # Seconds. Detects a hang; asserts no latency.
PREPARED_BRANCHES = "SELECT 1 FROM pg_prepared_xacts WHERE gid NOT LIKE 'assent-guard:%'"

# Keeps a stalled process from causing an election or an abort. A failover has to wait for the
# election timeout, and a lost report for finish_grace_ms, so these two are shorter.
_LONG_TIMEOUTS = {"ASSENT_ELECTION_TIMEOUT_MS": "5000", "ASSENT_FINISH_GRACE_MS": "15000",
                  "ASSENT_LINK_SILENCE_MAX_MS": "60000", "ASSENT_PREPARE_TIMEOUT_MS": "60000",
                  "ASSENT_APPLY_WAIT_MS": "60000"}


def wait_until(what: str, look: Callable[[], Optional[T]], seconds: float = HANG_TIMEOUT) -> T:
    """Looks until there is something."""
    give_up_at = time.monotonic() + seconds
    while True:
        found = look()
        if found:
            return found
        if time.monotonic() > give_up_at:
            raise AssertionError(f"not within {seconds:g} s: {what}")
        time.sleep(0.05)


def _kill(pid: int) -> None:
    """Returns when the process has exited, and so has released its ports and its data directory."""
    def exited() -> bool:  # conda-forge's Python has no os.pidfd_open.
        try:
            status = Path(f"/proc/{pid}/status").read_text("utf-8")
        except (FileNotFoundError, ProcessLookupError):
            return True
        return "State:\tZ" in status and "Threads:\t1\n" in status

    os.kill(pid, signal.SIGKILL)
    wait_until(f"process {pid} has exited", exited)


def _wrap_programs(programs: Path, wrappers: Path) -> None:
    """assent-quickstart passes no settings to assentd, so a wrapper script sets them."""
    settings = [f"{key}={value}" for key, value in _LONG_TIMEOUTS.items()]
    command = shlex.join(["/usr/bin/env", *settings, str(programs / "assentd")])
    (wrappers / "assentd").write_text(f'#!/bin/sh\nexec {command} "$@"\n', "utf-8")
    (wrappers / "assentd").chmod(0o755)
    for name in ("assent-agent", "assentctl"):
        (wrappers / name).symlink_to(programs / name)


class Cluster:
    def __init__(self) -> None:
        self._bin = os.environ["ASSENT_BIN"]
        self._restarted: List[subprocess.Popen[bytes]] = []
        self._wrappers = tempfile.TemporaryDirectory()
        _wrap_programs(Path(self._bin).resolve(), Path(self._wrappers.name))
        # Nothing of ours may reach the programs as an option.
        environment = {key: value for key, value in os.environ.items()
                       if not key.startswith("ASSENT_")}
        self._process = subprocess.Popen(
            [f"{self._bin}/assent-quickstart", "--seconds", "1", "--no-faults", "--keep",
             "--protocol", "3pc", "--programs", self._wrappers.name],
            stdout=subprocess.PIPE, env=environment, text=True)
        said = self._read_until("quickstart: ")
        self.postgresql = self._find(r"(postgresql://\S+)", said)
        self._mysql_port = int(self._find(r"mariadb .*-P (\d+)", said))
        self.coordinators = self._find(r"coordinators .*--endpoint (\S+) status", said)
        self.agents = ",".join(re.findall(r"(\S+) \((?:PostgreSQL|MariaDB), resource", said))

    def _read_until(self, last: str) -> str:
        assert self._process.stdout is not None
        said = ""
        for line in self._process.stdout:
            said += line
            if line.startswith(last):
                return said
        raise AssertionError(f"assent-quickstart ended: {said}")

    @staticmethod
    def _find(pattern: str, text: str) -> str:
        match = re.search(pattern, text)
        assert match is not None, (pattern, text)
        return match[1]

    def environment(self) -> Dict[str, str]:
        """For programs that make an assent.Client without arguments."""
        return {"ASSENT_COORDINATORS": self.coordinators, "ASSENT_AGENTS": self.agents}

    def child_environment(self) -> Dict[str, str]:
        """For a test process in which shared() returns these servers."""
        inherited = dict(os.environ)
        inherited.pop("ASSENT_TEST_RESULTS", None)
        return {**inherited, "ASSENT_TEST_PARENT": "1", "POSTGRESQL_URL": self.postgresql,
                "MARIADB_URL": f"mysql://127.0.0.1:{self._mysql_port}/bank",
                "COORDINATORS": self.coordinators, "MARIADB_AGENT": self.agents}

    def connect_postgresql(self) -> Any:
        return psycopg2.connect(self.postgresql)

    def connect_mariadb(self, **options: Any) -> Any:
        return pymysql.connect(**self.mariadb, **options)

    @property
    def mariadb(self) -> Dict[str, Any]:
        """What its drivers have in common."""
        return {"host": "127.0.0.1", "port": self._mysql_port, "user": "root", "database": "bank"}

    def balances(self) -> List[Any]:
        """Of accounts 1 and 2 together, in PostgreSQL and in MariaDB."""
        found = []
        for connection in (self.connect_postgresql(), self.connect_mariadb()):
            with connection.cursor() as cursor:
                cursor.execute("SELECT sum(balance) FROM accounts WHERE id IN (1, 2)")
                found.append(cursor.fetchone()[0])
            connection.close()
        return found

    def nothing_is_prepared(self) -> bool:
        left = 0
        for connection, sql in ((self.connect_postgresql(), PREPARED_BRANCHES),
                                (self.connect_mariadb(), "XA RECOVER")):
            with connection.cursor() as cursor:
                cursor.execute(sql)
                left += len(cursor.fetchall())
            connection.close()
        return left == 0

    def kill_leader(self) -> List[str]:
        """The command that starts it again."""
        # For a moment the others still name one that has died.
        pid, command = wait_until("a coordinator that runs is the leader", self._find_leader)
        _kill(pid)
        return command

    def freeze_leader(self) -> Callable[[], None]:
        """Returns the function that resumes it."""
        pid, _ = wait_until("a coordinator that runs is the leader", self._find_leader)
        os.kill(pid, signal.SIGSTOP)
        wait_until("the leader has stopped",
                   lambda: "State:\tT" in Path(f"/proc/{pid}/status").read_text())
        return lambda: os.kill(pid, signal.SIGCONT)

    def kill_coordinators(self) -> List[List[str]]:
        """The commands that start them again."""
        running = list(self._coordinator_processes())
        for pid, _ in running:
            _kill(pid)
        return [command for _, command in running]

    def leader(self) -> Optional[str]:
        """Its address, or None while nobody leads."""
        found = subprocess.run(
            [f"{self._bin}/assentctl", "--json", "--endpoint", self.coordinators, "member", "list"],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        members = json.loads(found.stdout)["members"] if found.stdout else []
        return next((one["address"] for one in members if one["leader"]), None)

    def _find_leader(self) -> Optional[Tuple[int, List[str]]]:
        listens = f'listen = "{self.leader()}"'
        for pid, command in self._coordinator_processes():
            with open(command[-1], encoding="utf-8") as config:
                if listens in config.read().splitlines():
                    return pid, command
        return None

    def _coordinator_processes(self) -> Iterator[Tuple[int, List[str]]]:
        pids: List[int] = []
        for children in glob.glob(f"/proc/{self._process.pid}/task/*/children"):
            with open(children, encoding="ascii") as file:
                pids += map(int, file.read().split())
        for pid in pids + [process.pid for process in self._restarted]:
            with open(f"/proc/{pid}/cmdline", encoding="utf-8") as file:
                command = file.read().split("\0")[:-1]  # Of one that has died: empty.
            if command and command[0].endswith("/assentd"):
                yield pid, command

    def restart(self, command: List[str]) -> None:
        with open(command[-1].replace(".toml", ".log"), "ab") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log, cwd="/",
                                       env={"PATH": os.defpath, **_LONG_TIMEOUTS})
        self._restarted.append(process)

    def stop(self) -> None:
        for process in self._restarted:
            process.kill()
            process.wait()
        self._process.send_signal(signal.SIGINT)
        self._process.wait(_START_MAX)
        if self._process.stdout is not None:
            self._process.stdout.close()
        self._wrappers.cleanup()


class MysqlCluster(Cluster):
    """The servers of tests/clients/with-mysql, or those of the parent process. Tests can't stop or
    restart them."""

    def __init__(self) -> None:
        self.postgresql = os.environ["POSTGRESQL_URL"]
        self._mysql_port = int(self._find(r":(\d+)/", os.environ["MARIADB_URL"]))
        self.coordinators = os.environ["COORDINATORS"]
        self.agents = os.environ["MARIADB_AGENT"]


@functools.lru_cache(maxsize=None)
def shared() -> Cluster:
    """One for all tests of a run."""
    if "ASSENT_TEST_MYSQL" in os.environ or "ASSENT_TEST_PARENT" in os.environ:
        return MysqlCluster()
    cluster = Cluster()
    atexit.register(cluster.stop)
    return cluster
