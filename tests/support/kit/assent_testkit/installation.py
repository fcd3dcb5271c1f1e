"""A cluster with two resources: `bank` has two hosts, and `ledger` never fails. Each transaction
inserts the same entry in both, so an entry that only one has is torn."""
import os
import shutil
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, Dict, List, Optional, Set, Tuple

import assent
from assent_testkit.certificates import Authority
from assent_testkit.clients import PATIENCE
from assent_testkit.databases.server import Server
from assent_testkit.databases.templates import SERVERS, template
from assent_testkit.network import Machine, Network
from assent_testkit.ports import reserve_port
from assent_testkit.programs import toml
from assent_testkit.testbed import Daemon, Testbed, insert, unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until

LOSSES = {"commits_lost", "commits_unproven"}
_ROLES = {"root": "admin", "prometheus": "monitor", "shop": "service"}


def statements(entry: str) -> List[Tuple[str, str]]:
    return [("bank", insert(entry)), ("ledger", insert(entry))]


@dataclass
class Host:
    database: Server
    agent: Daemon

    def stop(self) -> None:
        self.agent.stop()
        self.database.stop()


class Installation(Testbed):
    """`standby` is stopped until `build_standby`. `setup` is SQL to run before the agents start.
    `data` is a data directory to copy for the bank, instead of an empty one."""

    def __init__(self, kind: str, network: Optional[Network] = None, setup: Tuple[str, ...] = (),
                 data: Optional[Path] = None, **options: Any) -> None:
        self.kind = kind
        self._setup = setup
        self._data = data or template(kind, "bank")
        self._hub, *self._machines = [network.hub, *network.hosts] if network else [Machine()] * 3
        super().__init__(tls=network is not None, **options)
        self._operator = "root" if self.tls else ""
        self._client_tls = self.certificate("shop") if self.tls else None
        self.batches = assent.Client(self.addresses, tls=self._client_tls, patience=PATIENCE)
        self.backup = self.primary.database.directory / "backup"
        self.callback(self.batches.close)
        self.callback(self._keep_logs)

    def __enter__(self) -> "Installation":
        super().__enter__()
        return self

    def certificate(self, name: str) -> assent.Tls:
        """A server's certificate is valid on every machine."""
        role = _ROLES.get(name, "node" if name.startswith("node") else "agent")
        hosts = ",".join(machine.address for machine in (self._hub, *self._machines))
        return assent.Tls(*Authority(self.directory / "ca").issue(
            role, name, *([] if name in _ROLES else ["--host", hosts])))

    def new_address(self, machine: Optional[Machine] = None) -> str:
        return f"{(machine or self._hub).address}:{reserve_port(self)}"

    def _create_agents(self) -> None:
        self.ledger = self._new_host("ledger", "ledger", "postgresql", self._hub)
        self.primary, self.standby = (self._new_host(f"db{number}", "bank", self.kind, machine)
                                      for number, machine in enumerate(self._machines, 1))
        self.agents = {"bank": self.primary.agent, "ledger": self.ledger.agent}
        self.servers = [*self.nodes, *self.agents.values()]

    def _new_host(self, name: str, resource: str, kind: str, machine: Machine) -> Host:
        database = SERVERS[kind](self, machine=machine, copyable=True, blank=True)
        agent = Daemon(self, "assent-agent", name, agent_id=name, coordinators=self.addresses,
                       listen=self.new_address(machine), http_listen=self.new_address(machine),
                       api_listen="")
        agent.wrapper = machine.wrapper
        agent.tables = "[[resource]]\n" + toml({
            "name": resource, "kind": database.kind, "host": machine.address, "port": database.port,
            "database": "bank", "user": "ordinary", **database.agent_options})
        return Host(database, agent)

    def _bootstrap(self) -> None:
        self.primary.database.restore(self._data)
        self.ledger.database.restore(template("postgresql", "ledger"))
        for host in (self.primary, self.ledger):
            host.database.boot()
        self.primary.database.run(*self._setup)
        super()._bootstrap()

    def _keep_logs(self) -> None:
        if folder := os.environ.get("HISTORY_LOGS"):
            os.makedirs(target := f"{folder}/{self.kind}-{self.name}")
            for log in self.directory.glob("*.log"):
                shutil.copy(log, target)
            for host in (self.primary, self.standby):
                for log in host.database.directory.glob("log"):
                    shutil.copy(log, f"{target}/{host.agent.name}-database.log")

    def build_standby(self, synchronous: bool = False) -> None:
        self.primary.database.set_synchronous(synchronous and self.kind != "postgresql")
        self.standby.database.clone(self.primary.database)
        self.standby.database.boot_as_standby(self.primary.database)
        self.primary.database.set_synchronous(synchronous)
        if not self.standby.agent.running:
            self.standby.agent.start()
        wait_until("the standby's agent is connected", lambda: self.is_connected(self.standby))

    def swap_roles(self) -> None:
        self.primary, self.standby = self.standby, self.primary
        self.agents["bank"] = self.primary.agent

    def client_of(self, host: Host, patience: assent.Patience = PATIENCE) -> assent.Client:
        tls = self._client_tls
        return assent.Client(self.addresses, tls=tls, agent_tls=tls, patience=patience, agents={
            "bank": host.agent.options["listen"], "ledger": self.ledger.agent.options["listen"]})

    def transfer(self, count: int = 1) -> Set[str]:
        """Commits batches, and returns their gtrids."""
        return {self.batches.batch(statements(unique()), retry_for=HANG_TIMEOUT).result.gtrid
                for _ in range(count)}

    def transfer_and_mark(self, count: int = 1) -> Set[str]:
        """Also waits for a mark that covers further commits."""
        before = self.primary.database.covered()
        gtrids = self.transfer(count)
        wait_until("a mark is written", lambda: self.primary.database.covered() > before)
        return gtrids

    def differences(self) -> Set[str]:
        return self.primary.database.entries() ^ self.ledger.database.entries()

    def command(self, *command: str) -> str:
        return self.ctl(self._operator, *command, exits=(0, 3))

    def report(self, *command: str) -> Any:
        return self.ctl_json(self._operator, *command, exits=(0, 3))

    def is_connected(self, host: Host) -> bool:
        return any(one["agent_id"] == host.agent.name for one in self.report("status")["agents"])

    def health(self) -> Any:
        """Omits the warning about the free space on the test host's disk."""
        health = self.report("status")["health"]
        health["findings"] = [one for one in health["findings"] if one["code"] != "node_advice"]
        if health["state"] == "warning" and not health["findings"]:
            health["state"] = "ok"
        return health

    def findings(self) -> Dict[str, str]:
        """Messages by code. Only a leader knows them, so this waits for one."""
        def from_leader() -> Any:
            health = self.health()
            if health["counts_known"]:
                return health
            assert health["state"] != "ok", health
            return None

        health: Any = wait_until("a leader reports the health", from_leader)
        return {one["code"]: one["message"] for one in health["findings"]}

    def wait_for_finding(self, code: str) -> str:
        return str(self.expect(code, lambda: self.findings().get(code)))

    def wait_until_healthy(self) -> None:
        self.expect("health is ok", lambda: self.health()["state"] == "ok")

    def expect(self, what: str, condition: Callable[[], Any]) -> Any:
        """As wait_until, but a failure shows the findings."""
        try:
            return wait_until(what, condition)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.command('status')}\n"
                                 f"{self.command('list')}") from None

    def torn(self) -> Dict[str, str]:
        """Kinds by gtrid."""
        return {one["gtrid"]: one["kind"]
                for one in self.report("resource", "torn", "bank")["transactions"]}

    def accept(self, host: Host) -> None:
        self.command("resource", "accept", "bank", "--agent", host.agent.name)

    def clear(self) -> None:
        self.command("resource", "clear", "bank")
