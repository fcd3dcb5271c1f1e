"""One coordinator and one agent on the databases of cluster.shared(). They restart without waiting
for an election, and only the running test changes their metrics."""
import atexit
import functools
import json
import os
import re
import socket
import subprocess
import tempfile
import uuid
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, Dict, Tuple
from urllib.parse import urlsplit

from assent_testkit.cluster import HANG_TIMEOUT, shared, wait_until
from assent_testkit.metrics_page import read_metrics

COORDINATOR, AGENT = "assentd", "assent-agent"
_LONG_MS = int(1000 * HANG_TIMEOUT)


def _toml(**settings: Any) -> str:
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items())


def _post(address: str, path: str, body: str) -> Tuple[int, str]:
    with closing(HTTPConnection(address, timeout=HANG_TIMEOUT)) as connection:
        connection.request("POST", path, body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        return response.status, response.read().decode()


class Solo:
    def __init__(self) -> None:
        url, identity = urlsplit(shared().postgresql), str(uuid.uuid4())
        self._cleanup = ExitStack()
        atexit.register(self._cleanup.close)
        self._directory = Path(self._cleanup.enter_context(tempfile.TemporaryDirectory()))
        self._running: Dict[str, "subprocess.Popen[bytes]"] = {}
        self.coordinator, self.agent, self._metrics, self._api, peer = (
            self._reserve() for _ in range(5))
        self._configure(COORDINATOR, _toml(
            cluster=f"c{identity[:8]}", cluster_uuid=identity, node_id=1, listen=self.coordinator,
            members=[f"1={peer},{self.coordinator}"], peer_listen=peer, http_listen=self._metrics,
            api_listen=self._api, link_silence_max_ms=_LONG_MS, prepare_timeout_ms=_LONG_MS,
            apply_wait_ms=_LONG_MS))
        self._configure(AGENT, "[[resource]]\n".join((
            _toml(agent_id="solo", listen=self.agent, http_listen="",
                  coordinators=[self.coordinator]),
            _toml(name="bank_pg", kind="postgresql", host=url.hostname, port=url.port,
                  user=url.username, database=url.path[1:]),
            _toml(name="bank_my", kind="mysql", identity="solo",
                  **shared().mariadb))))
        self._spawn(COORDINATOR, "--bootstrap").wait()

    def _reserve(self) -> str:
        held = self._cleanup.enter_context(socket.socket())
        held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        held.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{held.getsockname()[1]}"

    def _configure(self, program: str, settings: str) -> None:
        data = self._directory / program
        data.mkdir()
        common = _toml(data_dir=str(data), log_level="error", finish_grace_ms=15_000)
        data.with_suffix(".toml").write_text(common + settings, "utf-8")

    def _spawn(self, program: str, *arguments: str) -> "subprocess.Popen[bytes]":
        process = self._cleanup.enter_context(subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", f"{os.environ['ASSENT_BIN']}/{program}", "--config",
             f"{self._directory / program}.toml", *arguments],
            env={"PATH": os.defpath}, stdout=subprocess.DEVNULL))
        self._cleanup.callback(process.kill)
        return process

    def start(self) -> None:
        """Starts what is not running. Call it in the main thread: a server ends with its thread."""
        for program in (COORDINATOR, AGENT):
            if program not in self._running:
                self._running[program] = self._spawn(program)
        wait_until("the leader knows both resources", lambda: self.metric("assent_leader") and
                   self.metric("assent_resource_agents") == 2)

    def close(self) -> None:
        self._cleanup.close()

    def kill(self, program: str) -> None:
        process = self._running.pop(program)
        process.kill()
        process.wait()
        wait_until("no agent is connected", lambda: not self.metric("assent_resource_agents"))

    def metric(self, name: str, label: str = "") -> int:
        """The sum of the series that have this label; 0 if the coordinator is down."""
        page = read_metrics(HTTPConnection(self._metrics, timeout=HANG_TIMEOUT))
        series = re.findall(rf"^{name}({{.*}})? (\d+)$", page, re.M)
        return sum(int(value) for labels, value in series if label in labels)

    def post(self, path: str, body: Any) -> Tuple[int, Any]:
        status, text = _post(self._api, path, json.dumps(body))
        return status, json.loads(text)


solo = functools.lru_cache(maxsize=None)(Solo)
