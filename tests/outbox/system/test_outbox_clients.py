"""Every client publishes on its own connections, through its conformance driver. With
ASSENT_RELEASED_SOURCES, the clients are those built in that folder, named after a release."""
import os
import sys
from functools import partial
from typing import Any, Dict, List

from assent_testkit.driver import Client, Driver
from assent_testkit.outbox.databases import BOTH, MY, PG, journal_sql
from assent_testkit.ports import HOST
from assent_testkit.programs import ROOT
from assent_testkit.timeouts import LONG_MS
from outbox_case import SharedClusterCase, other

_SOURCES = os.getenv("ASSENT_RELEASED_SOURCES") or str(ROOT)
_ONE_AGENT = _SOURCES.endswith("/released/b9a1a7c")  # Its drivers take no list of addresses.
_DRIVERS = f"{_SOURCES}/tests/clients/conformance/drivers"


class Clients(SharedClusterCase):
    def start_driver(self, command: List[str]) -> Driver:
        if not command[0]:
            self.skipTest("the driver of this client has not been built")
        driver = Driver(Client(self.id(), command), {"PYTHONPATH": f"{_SOURCES}/clients/python"})
        self.addCleanup(driver.kill)
        agents: Dict[str, Any] = {
            resource: agent.options["listen"] if _ONE_AGENT else [agent.options["listen"]]
            for resource, agent in self.bed.agents.items()}
        ports = {resource: one.gate.port for resource, one in self.bed.databases.items()}
        driver.call("connect", coordinators=self.bed.addresses, agents=agents, work_ms=LONG_MS,
                    postgresql=f"postgresql://ordinary@{HOST}:{ports[PG]}/bank",
                    mariadb={"host": HOST, "port": ports[MY], "user": "ordinary",
                             "database": "bank"})
        return driver

    def transaction(self, driver: Driver, resource: str, key: str, entry: str) -> None:
        driver.begin(own=[resource, other(resource)])
        driver.call("query", resource=resource, sql=self.publish_sql(resource, key, entry))
        for name in (resource, other(resource)):
            driver.call("query", resource=name, sql=journal_sql(entry))
        driver.finish()

    def check(self, *command: str) -> None:
        for resource in BOTH:
            driver = self.start_driver(list(command))
            for use in ("first", "second"):  # A verified connection prepares in another way.
                with self.subTest(resource, use=use):
                    self.assert_not_early(resource, partial(self.transaction, driver, resource))

    def test_cpp(self) -> None:
        self.check(os.getenv("ASSENT_CPP_DRIVER", ""))

    def test_python(self) -> None:
        self.check(sys.executable, f"{_DRIVERS}/blocking_driver.py", "psycopg2")

    def test_python_asyncio(self) -> None:
        self.check(sys.executable, f"{_DRIVERS}/asyncio_driver.py")

    def test_node(self) -> None:
        self.check(os.getenv("ASSENT_NODE", ""), f"{_DRIVERS}/driver.js")

    def test_go(self) -> None:
        self.check(os.getenv("ASSENT_GO_DRIVER", ""))

    def test_java(self) -> None:
        self.check(os.getenv("ASSENT_JAVA_DRIVER", ""), "plain")
