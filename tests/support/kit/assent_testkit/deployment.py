"""Coordinators and agents with the settings that a scenario needs. They use the databases of
cluster.shared(), each deployment under a cluster name of its own."""
import atexit
import json
import os
import re
import socket
import ssl
import subprocess
import tempfile
import uuid
from contextlib import ExitStack
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from typing import Any, Dict, List, NamedTuple, Optional, Set, Tuple
from urllib.parse import urlsplit

from assent_testkit import cluster
from assent_testkit.metrics_page import read_metrics

LONG_MS = int(1000 * cluster.HANG_TIMEOUT)
_LONG_TIMEOUTS = dict.fromkeys(("join_wait_ms", "link_silence_max_ms", "prepare_timeout_ms",
                                "apply_wait_ms", "lock_lease_ms"), LONG_MS)
_serving: Set["Deployment"] = set()
_by_options: Dict[str, "Deployment"] = {}


def _toml(settings: Dict[str, Any]) -> str:
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items())


def _metric(connection: HTTPConnection, name: str) -> int:
    """The sum over all labels; 0 if the server does not listen yet."""
    page = read_metrics(connection)
    return sum(map(int, re.findall(rf"^{name}(?:{{.*}})? (\d+)$", page, re.MULTILINE)))


class Agent(NamedTuple):
    address: str
    process: "subprocess.Popen[bytes]"


class Deployment:
    """advertised: the nodes advertise ports of this process, which are "refused" or "silent"."""

    uses_shared_databases = True

    def __init__(self, nodes: int = 1, advertised: Optional[str] = None, **settings: Any) -> None:
        self._cleanup = ExitStack()
        atexit.register(self._cleanup.close)
        self._directory = Path(self._cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.coordinators, self._pages, peers = (
            [self._reserve() for _ in range(nodes)] for _ in range(3))
        addresses = [self._reserve(listen=advertised == "silent") if advertised else address
                     for address in self.coordinators]
        identity = str(uuid.uuid4())
        self.nodes = [self._start("assentd", f"node{i}", _toml({
            "cluster": f"c{identity[:8]}", "cluster_uuid": identity, "node_id": i + 1,
            "members": [f"{n + 1}={peers[n]},{addresses[n]}" for n in range(nodes)],
            "listen": self.coordinators[i], "address": addresses[i], "peer_listen": peers[i],
            "http_listen": self._pages[i], "finish_grace_ms": 15_000, **_LONG_TIMEOUTS, **settings,
        })) for i in range(nodes)]
        self.spares: Dict[str, Agent] = {}
        self._groups = settings.get("groups", 1)
        self.start_agent()
        if self.uses_shared_databases:
            _serving.add(self)

    def start_agent(self) -> None:
        """On a new port."""
        self.agent = self._reserve()
        self._agent_process = self._start("assent-agent", "agent", self._agent_config())
        cluster.wait_until("every node knows both resources", lambda: all(
            count == 2 * self._groups for count in self.metric("assent_resource_agents")))

    def agent_pid(self) -> int:
        return self._agent_process.pid

    def stop_agent(self) -> None:
        self._agent_process.kill()
        self._agent_process.wait()
        cluster.wait_until("no agent is connected",
                           lambda: not any(self.metric("assent_resource_agents")))

    def _reserve(self, listen: bool = False) -> str:
        """Holds a port until the end. A server can still bind it, unless this process listens."""
        held = self._cleanup.enter_context(socket.socket())
        held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        held.bind(("127.0.0.1", 0))
        if listen:
            held.listen()
        return f"127.0.0.1:{held.getsockname()[1]}"

    def add_spare(self, name: str, reaches_databases: bool = True) -> None:
        """Starts another agent of both resources."""
        address = self._reserve()
        override = {} if reaches_databases else {"port": int(self._reserve().split(":")[1])}
        config = self._config_for(name, address, **override)
        self.spares[name] = Agent(address, self._start("assent-agent", name, config))

    def _agent_config(self) -> str:
        return self._config_for("agent", self.agent)

    def databases(self) -> Tuple[Dict[str, Any], Dict[str, Any]]:
        """The agent's logins to both resources."""
        url = urlsplit(cluster.shared().postgresql)
        return ({"host": url.hostname, "port": url.port, "user": url.username,
                 "database": url.path[1:]}, {"identity": "conformance", **cluster.shared().mariadb})

    def _config_for(self, name: str, address: str, **override: int) -> str:
        postgresql, mariadb = self.databases()
        return "[[resource]]\n".join((
            _toml({"agent_id": name, "listen": address, "http_listen": "",
                   "coordinators": self.coordinators, "lock_timeout_ms": LONG_MS,
                   "finish_grace_ms": 15_000}),
            _toml({"name": "bank_pg", "kind": "postgresql", **postgresql, **override}),
            _toml({"name": "bank_my", "kind": "mysql", **mariadb, **override})))

    def assentctl(self, *arguments: str) -> None:
        subprocess.check_output([f"{os.environ['ASSENT_BIN']}/assentctl", *arguments,
                                 "--endpoint", self.coordinators[0]], env={"PATH": os.defpath})

    def _start(self, program: str, name: str, config: str) -> "subprocess.Popen[bytes]":
        data, file = self._directory / name, self._directory / f"{name}.toml"
        data.mkdir(exist_ok=True)
        file.write_text(_toml({"data_dir": str(data), "log_level": "error"}) + config, "utf-8")
        command = [f"{os.environ['ASSENT_BIN']}/{program}", "--config", str(file)]
        env = {"PATH": os.defpath}  # A server would take ASSENT_BIN for an option.
        if program == "assentd":
            subprocess.check_output([*command, "--bootstrap"], env=env)
        # The server must not outlive a test run that is killed.
        process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], env=env)
        self._cleanup.enter_context(process)
        self._cleanup.callback(process.kill)
        return process

    def _connect(self, page: str) -> HTTPConnection:
        return HTTPConnection(page, timeout=cluster.HANG_TIMEOUT)

    def metric(self, name: str) -> List[int]:
        """Its value on each node."""
        return [_metric(self._connect(page), name) for page in self._pages]

    def leader(self) -> int:
        """The index of the leader of the only group."""
        def only_leader() -> Optional[List[int]]:
            leads = self.metric("assent_leader")
            return leads if sum(leads) == 1 else None

        return cluster.wait_until("one node is the leader", only_leader).index(1)


class TlsDeployment(Deployment):
    """Requires client certificates. Only the coordinator's certificate has SERVER_NAME."""

    SERVER_NAME = "coordinator.example"

    def __init__(self) -> None:
        self._certificates = tempfile.TemporaryDirectory()
        atexit.register(self._certificates.cleanup)
        for role, *arguments in (
                ("init",), ("node", "node0", "--host", "127.0.0.1", "--host", self.SERVER_NAME),
                ("agent", "agent"), ("service", "shop")):
            subprocess.check_output([f"{os.environ['ASSENT_BIN']}/assentctl", "certs", role,
                                     self._certificates.name, *arguments], env={"PATH": os.defpath})
        super().__init__()

    def files(self, name: str) -> Dict[str, str]:
        folder = self._certificates.name
        return {"ca_file": f"{folder}/ca.pem", "cert_file": f"{folder}/{name}.pem",
                "key_file": f"{folder}/{name}.key"}

    def _start(self, program: str, name: str, config: str) -> "subprocess.Popen[bytes]":
        tls = {f"tls_{key}": path for key, path in self.files(name).items()}
        return super()._start(program, name, _toml(tls) + config)

    def _connect(self, page: str) -> HTTPConnection:
        files = self.files("shop")
        context = ssl.create_default_context(cafile=files["ca_file"])
        context.load_cert_chain(files["cert_file"], files["key_file"])
        return HTTPSConnection(page, timeout=cluster.HANG_TIMEOUT, context=context)


def deployment(**options: Any) -> Deployment:
    """Starts one on first use, and keeps it until it is retired."""
    key = _toml(options)
    if _by_options.get(key) not in _serving:
        _by_options[key] = Deployment(**options)
    return _by_options[key]


def retire_special_deployments() -> None:
    """Stops their agents, because the databases have too few connections for all deployments.
    The coordinators stay, so that idle clients can close without a timeout."""
    for servers in _serving - {_by_options.get("")}:
        _serving.remove(servers)
        for spare in servers.spares.values():
            spare.process.kill()
        servers.stop_agent()
