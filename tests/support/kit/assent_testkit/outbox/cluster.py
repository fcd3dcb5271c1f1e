"""A cluster whose agents deliver to one consumer and one service. Each resource has the webhook
destination `events`, and the service that `service_of` names."""
import os
import shutil
import tomllib
from contextlib import closing
from pathlib import Path
from typing import Any, Dict, List, Mapping, Optional, Sequence

import assent
from assent_testkit.clients import PATIENCE
from assent_testkit.outbox.databases import Database, PostgresqlDatabase
from assent_testkit.outbox.receivers import Consumer, Service
from assent_testkit.outbox.webhook import Request, Response, Webhook
from assent_testkit.ports import HOST
from assent_testkit.programs import toml
from assent_testkit.testbed import Daemon, Testbed
from assent_testkit.timeouts import LONG_MS
from assent_testkit.waiting import wait_until


def service_of(resource: str) -> str:
    return resource.replace("bank_", "pay_")


class OutboxCluster(Testbed):
    """Empties the databases. Until `install`, they have no outbox."""

    def __init__(self, databases: Mapping[str, Database], *, agents_each: int = 1,
                 agent_may_install: bool = True, tls: bool = False, **options: Any) -> None:
        for database in databases.values():
            database.reset(agent_may_install)
        self.databases = databases
        self._agents_each = agents_each
        options.setdefault("finish_grace_ms", LONG_MS)
        self.admin = "root" if tls else ""
        super().__init__(tls=tls, three_phase=True, **options)
        self.consumer, self.service = Consumer(databases), Service(databases)
        self.webhook = self.enter_context(closing(Webhook(self._serve)))
        self.callback(self._keep_logs)
        self.callback(self.service.proceed.set)
        self.secret_file = self.write_secret("webhook", self.webhook.secret)

    def __enter__(self) -> "OutboxCluster":
        super().__enter__()
        return self

    def _serve(self, request: Request) -> Response:
        if request.path.startswith("/service/"):
            return self.service.serve(request)
        return self.consumer.serve(request)

    def _create_agents(self) -> None:
        self.agents_of = {
            resource: [self._agent(database, number) for number in range(self._agents_each)]
            for resource, database in self.databases.items()}
        self.agents = {resource: agents[0] for resource, agents in self.agents_of.items()}
        self.servers = [*self.nodes, *(one for own in self.agents_of.values() for one in own)]

    def _agent(self, database: Database, number: int) -> Daemon:
        name = f"{database.resource.replace('bank_', 'agent-')}{number}"
        agent = Daemon(self, "assent-agent", name, agent_id=name, coordinators=self.addresses,
                       voter_listen=self.new_address(), lock_timeout_ms=LONG_MS)
        agent.tables = self.resource_table(database)
        return agent

    @staticmethod
    def resource_table(database: Database) -> str:
        return "[[resource]]\n" + toml({
            "name": database.resource, "kind": database.server.kind, "host": HOST,
            "port": database.gate.port, "database": "bank", "user": "ordinary",
            "identity": database.resource,
            **({} if isinstance(database, PostgresqlDatabase) else {"witness": True})})

    def write_secret(self, name: str, secret: str) -> str:
        path = self.directory / f"{name}.secret"
        path.touch(0o600)
        path.write_text(secret + "\n")
        return str(path)

    def add_table(self, table: str, resource: str, **keys: Any) -> None:
        """It takes effect at the next start or reload of the resource's agents."""
        for agent in self.agents_of[resource]:
            agent.tables += f"[[{table}]]\n" + toml({"resource": resource, **keys})

    def add_webhook(self, resource: str, name: str = "events", **keys: Any) -> None:
        self.add_table("destination", resource, **{
            "name": name, "kind": "webhook", "url": f"{self.webhook.url}/{resource}/{name}",
            "secret_file": self.secret_file, "timeout_ms": LONG_MS, **keys})

    def add_service(self, resource: str, name: str, **keys: Any) -> None:
        self.add_table("service", resource, **{
            "name": name, "url": f"{self.webhook.url}/service/{name}",
            "secret_file": self.secret_file, "timeout_ms": LONG_MS, **keys})

    def add_defaults(self, **keys: Any) -> "OutboxCluster":
        for resource in self.databases:
            self.add_webhook(resource, **keys)
            self.add_service(resource, service_of(resource), **keys)
        return self

    def install(self) -> None:
        for resource in self.databases:
            self.ctl(self.admin, "resource", "init", resource, "--outbox", "--inbox")
            self.wait_for_hellos(*self.agents_of[resource])

    def wait_until_ready(self) -> None:
        super().wait_until_ready()
        for agents in self.agents_of.values():
            self.wait_for_hellos(*agents, or_refused=True)
        # A history proves the record set that outbox commands need. New groups may start lower.
        wait_until("every database has a history", lambda: set(self.databases) <= {
            one.name for one in self.leader().call("root", "GetStatus").resources
            if one.generation})

    def wait_for_hellos(self, *agents: Daemon, or_refused: bool = False) -> None:
        """Until they have announced all their resources and services. After a slow probe an agent
        connects again, which fails the outbox commands in flight. `or_refused` accepts services
        that lack their outbox."""
        def known(node: Daemon, agent: Daemon) -> bool:
            status, tables = node.call("root", "GetStatus"), tomllib.loads(agent.tables)
            names = {name for one in status.agents if one.agent_id == agent.name
                     for name in one.resources}
            if or_refused:
                names |= {one.name for one in status.resources for trouble in one.troubles
                          if trouble.agent_id == agent.name and "is not served" in trouble.problem}
            return all(one["name"] in names
                       for one in tables["resource"] + tables.get("service", []))

        for agent in agents:
            wait_until(f"{agent.name} has announced its resources",
                       lambda: all(known(node, agent) for node in self.nodes))

    def wait_for_agents(self, *resources: str) -> None:
        """Until the leader knows all agents of these resources or services."""
        def known() -> bool:
            counts = {one["name"]: one["agents"] for one in self.report("status")["resources"]}
            return all(counts.get(name) == self._agents_each for name in resources)

        wait_until(f"{resources} have their agents", known)

    def restart(self, agent: Daemon, stop_at: str = "") -> Path:
        """The returned file exists while the agent waits at the failpoint `stop_at`."""
        marker = self.directory / f"{agent.name}.stopped"
        agent.stop()
        marker.unlink(missing_ok=True)
        agent.wrapper = ["env", f"ASSENT_STOP_AT={stop_at}",
                         f"ASSENT_STOP_FILE={marker}"] if stop_at else []
        agent.start()
        agent.wait_for("agent_linked_to_leader", 1)
        self.wait_for_hellos(agent)
        return marker

    def application(self, patience: assent.Patience = PATIENCE,
                    services: Optional[Mapping[str, str]] = None) -> assent.Client:
        """`services` gives the resource of each further service."""
        homes = {**{name: resource for resource in self.databases
                    for name in (resource, service_of(resource))}, **(services or {})}
        return self.enter_context(self.client_of({
            name: [agent.options["listen"] for agent in self.agents_of[resource]]
            for name, resource in homes.items()}, patience))

    def client_of(self, agents: Dict[str, Any],
                  patience: assent.Patience = PATIENCE) -> assent.Client:
        tls = self.certificate("shop") if self.tls else None
        return assent.Client(self.addresses, agents=agents, patience=patience, tls=tls,
                             agent_tls=tls)

    def report(self, *command: str, exits: Sequence[int] = (0, 3)) -> Any:
        return self.ctl_json(self.admin, *command, exits=exits)

    def blocked(self, resource: str, destination: str = "events") -> List[Dict[str, Any]]:
        """The messages that the relay has blocked."""
        return list(self.report("outbox", "list", resource, destination, "--blocked")["messages"])

    def outbox_findings(self) -> str:
        findings = self.report("status")["health"]["findings"]
        return "\n".join(one["message"] for one in findings if "outbox: " in one["message"])

    def problems(self) -> List[str]:
        """The violations that the receivers have detected."""
        return self.webhook.problems + [
            f"early: {entry} has arrived before {resource} showed it"
            for entry, resource in self.consumer.early + self.service.early]

    def _keep_logs(self) -> None:
        if folder := os.environ.get("OUTBOX_LOGS"):
            os.makedirs(target := f"{folder}/{self.name}")
            for log in self.directory.glob("*.log"):
                shutil.copy(log, target)
