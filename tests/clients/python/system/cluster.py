"""A whole system on this machine: a PostgreSQL, a MariaDB, three coordinators and two agents, as
assent-quickstart starts them. ASSENT_BIN is the directory of the programs."""
import atexit
import functools
import glob
import json
import os
import re
import signal
import subprocess
import time
from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple, TypeVar

import psycopg2
import pymysql

T = TypeVar("T")

_START_MAX = 120.0
_WAIT_MAX = 60.0


def wait_until(what: str, look: Callable[[], Optional[T]], seconds: float = _WAIT_MAX) -> T:
    """Looks until there is something."""
    give_up_at = time.monotonic() + seconds
    while True:
        found = look()
        if found:
            return found
        if time.monotonic() > give_up_at:
            raise AssertionError(f"not within {seconds:g} s: {what}")
        time.sleep(0.05)


class Cluster:
    def __init__(self) -> None:
        self._bin = os.environ["ASSENT_BIN"]
        self._restarted: List[subprocess.Popen[bytes]] = []
        # Nothing of ours may reach the programs as an option.
        environment = {key: value for key, value in os.environ.items()
                       if not key.startswith("ASSENT_")}
        self._process = subprocess.Popen(
            [f"{self._bin}/assent-quickstart", "--seconds", "1", "--no-faults", "--keep",
             "--protocol", "3pc", "--programs", self._bin],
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
        for connection, sql in ((self.connect_postgresql(), "SELECT 1 FROM pg_prepared_xacts"),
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
        os.kill(pid, signal.SIGKILL)
        return command

    def kill_coordinators(self) -> List[List[str]]:
        """The commands that start them again."""
        running = list(self._coordinator_processes())
        for pid, _ in running:
            os.kill(pid, signal.SIGKILL)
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
                                       env={"PATH": os.defpath})
        self._restarted.append(process)

    def stop(self) -> None:
        for process in self._restarted:
            process.kill()
            process.wait()
        self._process.send_signal(signal.SIGINT)
        self._process.wait(_START_MAX)
        if self._process.stdout is not None:
            self._process.stdout.close()


@functools.lru_cache(maxsize=None)
def shared() -> Cluster:
    """One for all tests of a run."""
    cluster = Cluster()
    atexit.register(cluster.stop)
    return cluster
