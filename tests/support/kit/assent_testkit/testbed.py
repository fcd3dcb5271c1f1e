"""Coordinators and agents for the suites that test the servers, with TLS, policies, etcd and seeded
bugs. Unlike a Deployment, it needs the checkout's Python client."""
import atexit
import functools
import json
import subprocess
import tempfile
import time
import unittest
import uuid
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any, Callable, Dict, Iterator, List, Optional, Sequence

import assent
from assent_testkit.clients import PATIENCE
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.server import Server
from assent_testkit.member import Member, bootstrap
from assent_testkit.policies import certificate, server_options
from assent_testkit.ports import HOST, reserve_address
from assent_testkit.processes import LAUNCHER, spawn
from assent_testkit.programs import BIN, ENVIRONMENT, ROOT, toml
from assent_testkit.timeouts import HANG_TIMEOUT, LONG_MS, QUICK_RECOVERY
from assent_testkit.waiting import wait_until
from assent_testkit.wire import Grpc, Http, Refused


@functools.lru_cache(maxsize=None)
def databases() -> Dict[str, Server]:
    """By resource. All tests share them; each cluster has its own name, and so its own branches."""
    cleanup = ExitStack()
    try:
        return {"bank_pg": Postgresql(cleanup), "bank_my": Mariadb(cleanup)}
    finally:
        atexit.register(cleanup.close)


def unique() -> str:
    return "u" + uuid.uuid4().hex[:12]


def insert(entry: str) -> str:
    return f"INSERT INTO entries VALUES ('{entry}')"


def stored_in(entry: str) -> List[str]:
    return [resource for resource, database in databases().items()
            if database.run(f"SELECT 1 FROM entries WHERE id = '{entry}'")]


def retry(call: Callable[[], Any], codes: Sequence[str] = ("UNAVAILABLE",),
          pause: float = 0.05) -> Any:
    deadline = time.monotonic() + HANG_TIMEOUT
    while True:
        try:
            return call()
        except Refused as error:
            if error.code not in codes or time.monotonic() > deadline:
                raise
        time.sleep(pause)


@contextmanager
def denied(text: str = "") -> Iterator[None]:
    """The block must fail with PERMISSION_DENIED and a message that contains `text`."""
    try:
        yield
    except Refused as error:
        if error.code != "PERMISSION_DENIED" or text not in error.message:
            raise
    else:
        raise AssertionError("the call was allowed")


class Daemon(Member):
    """A member that tests can call as any caller."""

    def __init__(self, bed: "Testbed", program: str, name: str, **options: Any) -> None:
        super().__init__(bed, bed.directory, program, name, **{
            **{key: bed.new_address() for key in ("listen", "http_listen", "api_listen")},
            **(bed.tls_options(name) if bed.tls else {}), **options})
        self.profile.update(QUICK_RECOVERY)
        self.environment = bed.environment
        self._bed = bed

    def _answers(self) -> bool:
        try:
            return bool(self.http("prometheus", "http_listen").fetch("/healthz"))
        except Refused:
            return False

    def _tls(self, caller: str, port: str) -> Optional[assent.Tls]:
        secure = "tls_cert_file" in self.options and not self.options[port].startswith("unix:")
        return self._bed.certificate(caller) if caller and secure else None

    def grpc(self, caller: str, port: str = "listen") -> Grpc:
        """A new connection. The caller "" uses plaintext."""
        connection = Grpc(self.options[port], self._tls(caller, port))
        self._bed.callback(connection.close)
        return connection

    def http(self, caller: str, port: str = "api_listen") -> Http:
        return Http(self.options[port], self._tls(caller, port))

    def call(self, caller: str, call: str, /, **fields: Any) -> Any:
        with closing(self.grpc(caller)) as connection:
            return connection.call(call, **fields)

    def metric(self, series: str) -> Optional[float]:
        """None while the server is starting, or has no such series."""
        # The port closes the connection if this process stalls for 2 s before it sends the request.
        status, page = retry(lambda: self.http("prometheus", "http_listen").fetch("/metrics"))
        assert status in (200, 503), page
        return next((float(line.split()[-1]) for line in page.splitlines()
                     if line.startswith(f"assent_{series} ")), None)

    def wait_for(self, series: str, value: float) -> None:
        wait_until(f"{series} is {value} on {self.name}", lambda: self.metric(series) == value)

    def denials(self, mode: str = "enforce") -> float:
        count = self.metric(f'access_denied_total{{mode="{mode}"}}')
        assert count is not None
        return count


class Testbed(ExitStack):
    """A cluster that runs for the duration of a with statement. `text` is its first policy, and
    `options` are those of assentd."""

    def __init__(self, text: str = "", *, nodes: int = 1, tls: bool = True, mutant: str = "",
                 **options: Any) -> None:
        super().__init__()
        self.tls = tls
        self.environment = {**ENVIRONMENT, **({"ASSENT_MUTANT": mutant} if mutant else {})}
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.name = unique()
        self._first_policy = text
        self._options = {"cluster": self.name, "cluster_uuid": str(uuid.uuid4()),
                         "segment_bytes": 1 << 20, **options}
        self._on_etcd = options.get("engine") == "etcd"
        self.nodes = [self.new_node(number + 1) for number in range(nodes)]
        self.node = self.nodes[0]
        self.addresses = [node.options["listen"] for node in self.nodes]
        self._create_agents()

    def _create_agents(self) -> None:
        self.agents = {resource: self._new_agent(resource) for resource in databases()}
        self.pg, self.my = self.agents.values()
        self.servers = [*self.nodes, self.pg, self.my]

    def __enter__(self) -> "Testbed":
        try:
            self._bootstrap()
            for server in self.servers:
                server.start()
            self.wait_until_ready()
            if self._first_policy:
                self.apply(self._first_policy)
        except BaseException:
            self.close()
            raise
        return self

    def certificate(self, name: str) -> assent.Tls:
        return certificate(name)

    def tls_options(self, name: str) -> Dict[str, Any]:
        return server_options(self.certificate(name))

    def new_address(self) -> str:
        return reserve_address(self)

    def new_node(self, number: int) -> Daemon:
        storage = {"data_dir": ""} if self._on_etcd else {"peer_listen": self.new_address()}
        return Daemon(self, "assentd", f"node{number}", node_id=number, **storage, **self._options)

    def _new_agent(self, resource: str) -> Daemon:
        name, database = resource.replace("bank_", "agent-"), databases()[resource]
        agent = Daemon(self, "assent-agent", name, agent_id=name, coordinators=self.addresses,
                       voter_listen=self.new_address())
        agent.tables = "[[resource]]\n" + toml({
            "name": resource, "kind": database.kind, "host": HOST, "port": database.port,
            "database": "bank", "user": "ordinary", "identity": resource})
        return agent

    def _bootstrap(self) -> None:
        if self._on_etcd:
            self._connect_to_etcd()
            self.node.initialize("--bootstrap")
        else:
            bootstrap(self.nodes)

    def _connect_to_etcd(self) -> None:
        endpoint = self._start_etcd()
        for node in self.nodes:
            node.options.update(etcd_endpoints=[endpoint], etcd_lease_ms=2000)

    def _start_etcd(self) -> str:
        found = subprocess.run([ROOT / "tests/support/fetch-etcd", "--cached"], text=True,
                               capture_output=True)
        if found.returncode != 0:
            raise unittest.SkipTest(found.stderr)
        address, peer = self.new_address(), f"http://{self.new_address()}"
        process = self.enter_context(spawn(
            [*LAUNCHER, f"{found.stdout.strip()}/etcd", f"--data-dir={self.directory}/etcd",
             f"--listen-client-urls=http://{address}", f"--listen-peer-urls={peer}",
             f"--advertise-client-urls=http://{address}", f"--initial-cluster=default={peer}",
             f"--initial-advertise-peer-urls={peer}"], self.directory / "etcd.log",
            env=ENVIRONMENT))
        self.callback(process.kill)
        wait_until("etcd is healthy",
                   lambda: bool(retry(lambda: Http(address, None).fetch("/health")[0] == 200)))
        return address

    def wait_until_ready(self) -> None:
        """Every node has all groups and both agents, and the agents know the leaders."""
        def ready(node: Daemon) -> bool:
            status = retry(lambda: node.call("root", "GetStatus"))
            return (max(status.groups, 1) == self._options.get("groups", 1)
                    and not status.catalog_awaits_upgrade
                    and {one.name for one in status.resources if one.agents} >= set(self.agents))

        wait_until("the nodes are ready", lambda: all(map(ready, self.nodes)))
        for agent in self.agents.values():
            agent.wait_for("agent_linked_to_leader", 1)

    def leader(self) -> Daemon:
        """Of group 0."""
        def find() -> Optional[Daemon]:
            return next((node for node in self.nodes
                         if node.running and node.call("root", "GetStatus").leader), None)

        found: Daemon = retry(lambda: wait_until("a node leads", find))
        return found

    def submit(self, text: str, force: bool = False) -> int:
        """Returns the policy's version. A new leader may refuse until all members have
        responded."""
        return int(retry(lambda: self.leader().call("root", "ApplyPolicy", text=text, force=force),
                         ("UNAVAILABLE", "FAILED_PRECONDITION")).version)

    def apply(self, text: str, force: bool = False) -> int:
        """Also waits until every running server has the policy."""
        version = self.submit(text, force)
        for server in self.servers:
            if server.running:
                server.wait_for("access_policy_version", version)
        return version

    def ctl(self, caller: str, *arguments: str, exits: Sequence[int] = (0,)) -> str:
        """Runs assentctl in `directory`. Returns its output, with the errors if it has failed."""
        files = self.tls_options(caller) if caller else {}
        tls = {f"ASSENT_{key.upper()}": file for key, file in files.items()}
        done = subprocess.run(
            [BIN / "assentctl", "--endpoint", ",".join(self.addresses), "--timeout-ms",
             str(LONG_MS), *arguments], env={**ENVIRONMENT, **tls}, cwd=self.directory, text=True,
            capture_output=True, stdin=subprocess.DEVNULL)
        assert done.returncode in exits, done
        return done.stdout + (done.stderr if done.returncode in (1, 2) else "")

    def ctl_json(self, caller: str, *arguments: str, exits: Sequence[int] = (0,)) -> Any:
        return json.loads(self.ctl(caller, "--json", *arguments, exits=exits))

    def client(self, caller: str) -> assent.Client:
        """The caller "" uses plaintext."""
        tls = self.certificate(caller) if caller else None
        agents = {resource: agent.options["listen"] for resource, agent in self.agents.items()}
        return self.enter_context(assent.Client(self.addresses, agents=agents, tls=tls,
                                                agent_tls=tls, patience=PATIENCE))

    def begin(self, caller: str, **fields: Any) -> Any:
        return self.node.call(caller, "Begin", **fields)

    def open(self, caller: str, begun: Any, resource: str, *sql: str, **fields: Any) -> Any:
        """Sends the token of `begun` unless `fields` has one."""
        return self.agents[resource].call(
            caller, "Open", gtrid=begun.gtrid, resource=resource,
            statements=[{"sql": one} for one in sql],
            **{"token": begun.token, "open_id": unique(), **fields})

    def commit(self, caller: str, begun: Any, **fields: Any) -> str:
        reply = self.node.call(caller, "Commit", gtrid=begun.gtrid, **fields)
        return enum_name(reply, "outcome").removeprefix("OUTCOME_")


def enum_name(message: Any, field: str) -> str:
    values = message.DESCRIPTOR.fields_by_name[field].enum_type.values_by_number
    return str(values[getattr(message, field)].name)


def hello(agent_id: str, **fields: Any) -> Dict[str, Any]:
    """The first message of an agent's link."""
    return {"agent_id": agent_id, "agent_incarnation": 1, "enforces_policy": True, **fields}
