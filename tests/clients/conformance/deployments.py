"""Coordinators and agents with the settings that a scenario needs. They use the databases of
cluster.shared(), each deployment under a cluster name of its own."""
from typing import Any, Dict, Optional, Set

from assent_testkit import cluster
from assent_testkit.certificates import Authority, Certificate
from assent_testkit.deployment import Deployment as KitDeployment
from assent_testkit.member import Member
from assent_testkit.ports import HOST, reserve_address, reserve_port
from assent_testkit.programs import toml
from assent_testkit.timeouts import AGENT, LONG_HOLDS

_serving: Set["Deployment"] = set()
_by_options: Dict[str, "Deployment"] = {}


class Deployment(KitDeployment):
    """advertised: the nodes advertise ports of this process, which are "refused" or "silent".
    agent_grace_ms: the agent's finish_grace_ms. `settings` are those of the coordinators."""

    uses_shared_databases = True

    def __init__(self, nodes: int = 1, advertised: Optional[str] = None,
                 agent_grace_ms: int = AGENT["finish_grace_ms"], **settings: Any) -> None:
        self._advertised = advertised
        self._agent_grace_ms = agent_grace_ms
        self._resources = self.resources()
        super().__init__(nodes, profile=LONG_HOLDS, **settings)
        self.spares: Dict[str, Member] = {}
        self.start_agent()
        if self.uses_shared_databases:
            _serving.add(self)

    def new_member(self, program: str, name: str, **options: Any) -> Member:
        if self._advertised and program == "assentd":
            options["address"] = reserve_address(self, silent=self._advertised == "silent")
        return super().new_member(program, name, **options)

    def resources(self) -> Dict[str, Dict[str, Any]]:
        return cluster.shared().resources("conformance")

    def start_agent(self) -> None:
        """On a new port."""
        self.agent_process = self.add_agent("agent", self._resources,
                                            finish_grace_ms=self._agent_grace_ms)
        self.agent = self.agent_process.address
        self.wait_for_resources(2)

    def stop_agent(self) -> None:
        self.agent_process.stop()
        self.wait_for_resources(0)

    def add_spare(self, name: str, reaches_databases: bool = True) -> None:
        """Starts another agent of both resources."""
        override = {} if reaches_databases else {"port": reserve_port(self)}
        self.spares[name] = self.add_agent(name, {
            resource: {**keys, **override} for resource, keys in self._resources.items()})


class TlsDeployment(Deployment):
    """Requires client certificates. Only the coordinator's certificate has SERVER_NAME."""

    SERVER_NAME = "coordinator.example"

    def certificate(self, role: str, name: str, *options: str) -> Certificate:
        return Authority(self.directory / "ca").issue(role, name, *options)

    def new_member(self, program: str, name: str, **options: Any) -> Member:
        own = (self.certificate("node", name, "--host", HOST, "--host", self.SERVER_NAME)
               if program == "assentd" else self.certificate("agent", name))
        member = super().new_member(program, name, **own.options(), **options)
        member.monitor = self.certificate("service", "shop")
        return member


def deployment(**options: Any) -> Deployment:
    """Starts one on first use, and keeps it until it is retired."""
    key = toml(options)
    if _by_options.get(key) not in _serving:
        _by_options[key] = Deployment(**options)
    return _by_options[key]


def retire_special_deployments() -> None:
    """Stops their agents, because the databases have too few connections for all deployments.
    The coordinators stay, so that idle clients can close without a timeout."""
    for servers in _serving - {_by_options.get("")}:
        _serving.remove(servers)
        for spare in servers.spares.values():
            spare.stop()
        servers.stop_agent()
