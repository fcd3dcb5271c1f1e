"""One coordinator and one agent on the databases of cluster.shared(). They restart without waiting
for an election, and only the running test changes their metrics."""
import functools
import json
from contextlib import closing
from http.client import HTTPConnection
from typing import Any, Tuple

from assent_testkit.cluster import shared
from assent_testkit.deployment import Deployment
from assent_testkit.timeouts import HANG_TIMEOUT

COORDINATOR, AGENT = "assentd", "assent-agent"


class Solo:
    def __init__(self) -> None:
        resources = shared().resources("solo")
        self._deployment = Deployment()
        self.node, = self._deployment.nodes
        agent = self._deployment.add_agent("solo", resources)
        self._members = {COORDINATOR: self.node, AGENT: agent}
        self.coordinator, self.agent = self.node.address, agent.address

    def start(self) -> None:
        """Starts what is not running."""
        for member in self._members.values():
            if not member.running:
                member.start()
        self._deployment.leader()
        self._deployment.wait_for_resources(2)

    def close(self) -> None:
        self._deployment.close()

    def kill(self, program: str) -> None:
        self._members[program].stop()
        self._deployment.wait_for_resources(0)

    def metric(self, name: str, label: str = "") -> int:
        return self.node.total(name, label)

    def post(self, path: str, body: Any) -> Tuple[int, Any]:
        api = HTTPConnection(self.node.options["api_listen"], timeout=HANG_TIMEOUT)
        with closing(api):
            api.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
            response = api.getresponse()
            return response.status, json.loads(response.read())


solo = functools.lru_cache(maxsize=None)(Solo)
