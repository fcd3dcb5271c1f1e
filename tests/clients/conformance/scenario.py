"""The base class of all scenarios: drivers, and a view of what the databases have kept."""
import functools
import os
import tempfile
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any, Dict, List, Optional, Sequence, Tuple

import cluster
from deployments import LONG_MS, Deployment, deployment, retire_special_deployments
from driver_process import CLIENTS, Client, Driver, Reply
from proxies import shared_pgbouncer

PG, MY = BOTH = ("bank_pg", "bank_my")
POOLER = os.getenv("ASSENT_CONFORMANCE_POOLER")


def insert(row: str) -> str:
    return f"INSERT INTO kept (id) VALUES ('{row}')"


def connect(resource: str) -> Any:
    if resource == MY:
        return cluster.shared().connect_mariadb(autocommit=True)
    connection = cluster.shared().connect_postgresql()
    connection.autocommit = True
    run(connection, f"SET lock_timeout = {LONG_MS}")
    return connection


def run(connection: Any, sql: str) -> List[Any]:
    """Returns the first column."""
    with connection.cursor() as cursor:
        cursor.execute(sql)
        return [row[0] for row in cursor.fetchall()] if cursor.description else []


@functools.lru_cache(maxsize=None)
def observer(resource: str) -> Any:
    connection = connect(resource)
    run(connection, "CREATE TABLE kept (id varchar(20) PRIMARY KEY, n int DEFAULT 0)")
    return connection


def wait_for_blocked(statement: str) -> None:
    """Waits until a statement with this text waits for a lock in PostgreSQL."""
    cluster.wait_until(f"{statement} is blocked", lambda: any(statement in text for text in run(
        observer(PG), "SELECT query FROM pg_stat_activity WHERE wait_event_type = 'Lock'")))


def connect_options(servers: Deployment) -> Dict[str, Any]:
    return {"coordinators": servers.coordinators, "agents": dict.fromkeys(BOTH, [servers.agent]),
            "postgresql": shared_pgbouncer(POOLER) if POOLER else cluster.shared().postgresql,
            "mariadb": cluster.shared().mariadb, "work_ms": LONG_MS}


class Scenario(unittest.TestCase):
    """Each test runs once for every client and every variant of its class."""

    variants: Sequence[str] = ("",)
    runs_all_clients = False  # If so, each test runs only once for every variant.

    def __init__(self, method: str, client: Client, variant: str) -> None:
        super().__init__(method)
        self.client, self.variant = client, variant
        self._drivers: List[Tuple[Client, Driver]] = []

    def id(self) -> str:
        client = "all" if self.runs_all_clients else self.client.name
        parts = client, type(self).__name__, self._testMethodName, self.variant
        return ".".join(filter(None, parts))

    def __str__(self) -> str:
        return self.id()

    def run(self, result: Optional[unittest.TestResult] = None) -> unittest.TestResult:
        """Later scenarios reuse the driver processes, unless this one fails."""
        result = result or self.defaultTestResult()
        problems = len(result.failures + result.errors)
        super().run(result)
        for client, driver in self._drivers:
            if len(result.failures + result.errors) == problems and driver.process.poll() is None:
                client.idle.append(driver)
            else:
                driver.kill()
        return result

    @classmethod
    def setUpClass(cls) -> None:
        unittest.addModuleCleanup(retire_special_deployments)

    def setUp(self) -> None:
        if not self.client.command[0]:
            self.skipTest(self.client.missing)
        run(observer(PG), "LOCK TABLE kept IN SHARE MODE; DELETE FROM kept")
        run(observer(MY), "DELETE FROM kept")

    def needs(self, feature: str) -> None:
        if feature in self.client.lacks:
            self.skipTest(self.client.lacks[feature])

    def driver(self, servers: Optional[Deployment] = None, client: Optional[Client] = None,
               **options: Any) -> Driver:
        """A process with a new client and new connections. `options` are those of `connect`."""
        servers, client = servers or deployment(), client or self.client
        driver = client.idle.pop() if client.idle else Driver(client)
        self._drivers.append((client, driver))
        driver.call("connect", **{**connect_options(servers), **options})
        return driver

    def driver_of_each_client(self, servers: Optional[Deployment] = None) -> List[Driver]:
        return [self.driver(servers, client) for client in CLIENTS if client.command[0]]

    def add_callback(self, driver: Driver) -> Path:
        """Returns the file that the commit callback creates."""
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "committed")
        driver.call("on_commit", path=str(path))
        return path

    def write(self, driver: Driver, row: str, own: Sequence[str] = ()) -> None:
        """Inserts the row into both databases: on the connections `own`, else through the agent."""
        for resource in BOTH:
            driver.call("query" if resource in own else "execute",
                        resource=resource, sql=insert(row))

    def blocker(self, sql: str) -> Any:
        """A PostgreSQL connection that holds the locks of `sql` until it is closed."""
        connection = self.enterContext(closing(connect(PG)))
        run(connection, f"BEGIN; {sql}")
        return connection

    def assert_kept(self, in_postgresql: str, in_mariadb: str) -> None:
        """The locking reads wait for every open or prepared writer, so leaked locks fail too."""
        select = "SELECT id FROM kept ORDER BY id"
        self.assertEqual(("".join(run(observer(PG), f"LOCK TABLE kept IN SHARE MODE; {select}")),
                          "".join(run(observer(MY), f"{select} FOR UPDATE"))),
                         (in_postgresql, in_mariadb))

    def assert_aborted(self, reply: Reply, **details: Any) -> None:
        """Also asserts that the databases have kept nothing."""
        expected = {"error": "aborted", **details}
        self.assertEqual({key: reply.get(key) for key in expected}, expected, reply)
        self.assert_kept("", "")
