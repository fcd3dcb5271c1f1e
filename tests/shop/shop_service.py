"""A service's process, which can be killed and started again."""
import os
import re
import signal
import subprocess
from http.client import HTTPConnection
from pathlib import Path
from typing import Optional

from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until


class Service:
    """The command must choose a free port and print it."""

    def __init__(self, command: list[str], environment: dict[str, str], log: Path) -> None:
        self._command, self._environment, self._log = command, environment, log
        self._port: Optional[int] = None
        log.write_bytes(b"")
        self._start()

    def _start(self) -> None:
        with self._log.open("ab") as log:
            offset = log.tell()
            self._process = subprocess.Popen(self._command, env=self._environment,
                                             stdout=log, stderr=log)

        def port() -> Optional[int]:
            self._assert_running()
            found = re.search(rb"Listening at: \S+:(\d+)\s", self._log.read_bytes()[offset:])
            return int(found[1]) if found else None

        self._port = wait_until(f"{self._log} names a port", port)

    def _assert_running(self) -> None:
        assert self._process.poll() is None, f"a service exited by itself: see {self._log}"

    def connect(self) -> HTTPConnection:
        port = self._port
        if port is None:
            raise ConnectionRefusedError("the service is restarting")
        return HTTPConnection("127.0.0.1", port, timeout=HANG_TIMEOUT)

    def kill(self) -> None:
        """Sends SIGKILL to the process and its workers."""
        self._assert_running()
        self._port = None
        pid = self._process.pid
        workers = Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").split()
        for victim in (pid, *map(int, workers)):
            os.kill(victim, signal.SIGKILL)
        self._process.wait()

    def kill_and_restart(self) -> None:
        self.kill()
        self._start()
