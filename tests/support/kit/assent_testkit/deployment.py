"""Coordinators and agents for any databases. The tests bring their own client."""
import atexit
import sys
import tempfile
import uuid
from contextlib import ExitStack
from pathlib import Path
from typing import Any, List, Mapping, Optional

from assent_testkit.member import Member, bootstrap
from assent_testkit.ports import reserve_address
from assent_testkit.programs import assentctl, resource_tables
from assent_testkit.waiting import wait_until


class Deployment(ExitStack):
    """Starts the coordinators of a new cluster, which run until `close` or the end of the process.
    `settings` are those of assentd. `profile` changes the timeouts of every member."""

    def __init__(self, nodes: int = 1, *, profile: Mapping[str, int] = {}, **settings: Any) -> None:
        super().__init__()
        atexit.register(self.close)
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.callback(self._print_errors)
        self._profile = dict(profile)
        if "link_silence_max_ms" in settings:  # Both ends of a link get the same limit.
            self._profile["link_silence_max_ms"] = settings["link_silence_max_ms"]
        self._groups = settings.get("groups", 1)
        identity = str(uuid.uuid4())
        settings = {"cluster": f"c{identity[:8]}", "cluster_uuid": identity, **settings}
        self.nodes = [self.new_member("assentd", f"node{number}", node_id=number,
                                      peer_listen=reserve_address(self), **settings)
                      for number in range(1, nodes + 1)]
        self.coordinators = [node.address for node in self.nodes]
        bootstrap(self.nodes)
        for node in self.nodes:
            node.start()

    def new_member(self, program: str, name: str, **options: Any) -> Member:
        (self.directory / name).mkdir(exist_ok=True)
        member = Member(self, self.directory, program, name, **options)
        member.profile.update(self._profile)
        return member

    def add_agent(self, name: str, resources: Mapping[str, Mapping[str, Any]],
                  **options: Any) -> Member:
        """Starts an agent. `resources` has the keys of each resource, by name."""
        agent = self.new_member("assent-agent", name, agent_id=name,
                                coordinators=self.coordinators, **options)
        agent.tables = resource_tables(resources)
        agent.start()
        return agent

    def assentctl(self, *arguments: str) -> str:
        return assentctl(*arguments, "--endpoint", self.coordinators[0])

    def metric(self, name: str) -> List[int]:
        """Its value on each node."""
        return [node.total(name) for node in self.nodes]

    def wait_for_resources(self, count: int) -> None:
        """Until every node knows this many pairs of a resource and an agent."""
        wait_until(f"every node has {count} resources with agents", lambda: all(
            found == count * self._groups for found in self.metric("assent_resource_agents")))

    def leader(self) -> Member:
        """Of the only group."""
        def only_leader() -> Optional[Member]:
            leads = self.metric("assent_leader")
            return self.nodes[leads.index(1)] if sum(leads) == 1 else None

        return wait_until("one node is the leader", only_leader)

    def _print_errors(self) -> None:
        for log in sorted(self.directory.glob("*.log")):
            lines = log.read_text(errors="replace").splitlines()
            for line in [line for line in lines if line.split()[1:2] == ["E"]][-20:]:
                print(f"{log.stem}: {line}", file=sys.stderr)
