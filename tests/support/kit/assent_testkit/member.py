"""The process of one coordinator or agent."""
import os
import signal
import subprocess
from contextlib import ExitStack
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from typing import Any, Dict, Optional, Sequence

from assent_testkit import processes, timeouts
from assent_testkit.certificates import Certificate
from assent_testkit.metrics import read_metrics, total
from assent_testkit.ports import reserve_address
from assent_testkit.programs import BIN, ENVIRONMENT, known_to, toml
from assent_testkit.waiting import wait_until

_PROFILES = {"assentd": timeouts.COORDINATOR, "assent-agent": timeouts.AGENT}


class Member:
    """An assentd or assent-agent. Its configuration is `profile`, overridden by `options`, and then
    the TOML in `tables`. A change takes effect at the next start or reload."""

    def __init__(self, cleanup: ExitStack, directory: Path, program: str, name: str,
                 **options: Any) -> None:
        self.name = name
        self.program = BIN / program
        self.profile = dict(_PROFILES[program])
        self.options: Dict[str, Any] = {
            "data_dir": str(directory / name),
            **{key: reserve_address(cleanup) for key in ("listen", "http_listen", "api_listen")
               if key not in options}, **options}
        self.tables = ""
        self.environment = ENVIRONMENT
        self.wrapper: Sequence[str] = ()  # A command that runs the program, such as nsenter.
        self.monitor: Optional[Certificate] = None  # For reading the metrics through TLS.
        self.log = directory / f"{name}.log"
        self.frozen = False
        self._process: Optional[subprocess.Popen[bytes]] = None
        cleanup.callback(self.stop)

    @property
    def address(self) -> str:
        return str(self.options["listen"])

    @property
    def running(self) -> bool:
        return self._process is not None

    @property
    def pid(self) -> int:
        assert self._process is not None
        return self._process.pid

    def _write_config(self) -> Path:
        config = self.log.with_suffix(".toml")
        settings = {**known_to(self.program, self.profile), **self.options}
        config.write_text(toml(settings) + self.tables)
        return config

    def _spawn(self, *flags: str) -> "subprocess.Popen[bytes]":
        config = self._write_config()
        return processes.spawn(
            [*self.wrapper, *processes.LAUNCHER, self.program, "--config", config, *flags],
            self.log, env=self.environment)

    def initialize(self, *flags: str) -> None:
        assert self._spawn(*flags).wait(timeouts.HANG_TIMEOUT) == 0, self.log.read_text()

    def start(self, *flags: str) -> None:
        """Returns when its monitoring port answers."""
        process = self._process = self._spawn(*flags)

        def answers() -> bool:
            assert process.poll() is None, self.log.read_text()
            return self._answers()

        wait_until(f"{self.name} has started", answers)

    def reload(self) -> None:
        """Returns when the process has parsed the configuration."""
        def reads() -> int:
            return self.logged("options_read_again") + self.logged("options_refused")

        before = reads()
        self._write_config()
        os.kill(self.pid, signal.SIGHUP)
        wait_until(f"{self.name} has read its configuration", lambda: reads() > before)

    def logged(self, text: str) -> int:
        return self.log.read_text().count(text)

    def _answers(self) -> bool:
        return bool(self._metrics())

    def _metrics(self) -> str:
        address, timeout = self.options["http_listen"], timeouts.HANG_TIMEOUT
        return read_metrics(
            HTTPSConnection(address, timeout=timeout, context=self.monitor.client_context())
            if self.monitor else HTTPConnection(address, timeout=timeout))

    def total(self, metric: str, label: str = "") -> int:
        """The sum of the series that have this label; 0 if the member is stopped or frozen."""
        return total(self._metrics(), metric, label) if self.running and not self.frozen else 0

    def freeze(self) -> None:
        self.frozen = True
        processes.freeze(self.pid)

    def thaw(self) -> None:
        os.kill(self.pid, signal.SIGCONT)
        self.frozen = False

    def stop(self, how: int = signal.SIGKILL) -> None:
        """Fails if the process has died by itself."""
        process, self._process, self.frozen = self._process, None, False
        if process is not None:
            assert process.poll() is None, f"{self.name} died:\n{self.log.read_text()[-4000:]}"
            process.send_signal(how)
            process.wait(timeouts.HANG_TIMEOUT)


def bootstrap(nodes: Sequence[Member]) -> None:
    """Creates the logs of a new Raft group."""
    members = [f"{node.options['node_id']}={node.options['peer_listen']},"
               f"{node.options.get('address', node.address)}" for node in nodes]
    for node in nodes:
        node.options["members"] = members
        node.initialize("--bootstrap")
