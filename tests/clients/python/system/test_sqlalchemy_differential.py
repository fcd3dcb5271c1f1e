"""Generated programs behave alike with and without Assent: the rows, the results of reads, the
types of exceptions, the states of objects, and the order of listeners.

ASSENT_TEST_SEEDS=FIRST,COUNT chooses other programs."""
import os
import warnings
from contextlib import nullcontext, suppress
from typing import Any, Callable, ClassVar, Dict, List, Tuple

import assent
import assent.sqlalchemy
import sqlalchemy as sa
from alchemy_nested_programs import NestedRun
from alchemy_programs import TABLES, Run, generate, rows
from alchemy_setup import SafeguardsTest, SessionsTest
from assent.sqlalchemy import session_class
from sqlalchemy.orm import Session

FIRST, COUNT = map(int, os.environ.get("ASSENT_TEST_SEEDS", "0,12").split(","))
SEEDS = range(FIRST, FIRST + COUNT)
POSTGRESQL, MARIADB, SPLIT = ("psycopg",) * 2, ("pymysql",) * 2, ("psycopg", "pymysql")
Drivers = Tuple[str, ...]


class _Comparison(SessionsTest):
    maxDiff = None

    def setUp(self) -> None:
        super().setUp()
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("ignore", sa.exc.SAWarning)  # Programs add duplicate keys.

    def binds(self, drivers: Drivers, plugin: bool = True) -> Dict[Any, Any]:
        engines = {driver: self.engine(driver) if plugin else sa.create_engine(self.url(driver))
                   for driver in set(drivers)}
        for engine in engines.values():
            self.addCleanup(engine.dispose)
        return {table: engines[driver] for table, driver in zip(TABLES, drivers)}

    def observe(self, drivers: Drivers, run: Callable[[], List[Any]]) -> List[Any]:
        """`run` returns the trace of each seed. Adds the rows that were kept."""
        binds = self.binds(drivers, plugin=False)
        for table, engine in binds.items():
            table.metadata.drop_all(engine)
            table.metadata.create_all(engine)
        traces = run()
        self.assert_kept("", "")  # Waits for the agents to commit the branches of joins.
        with Session(binds=binds) as session:
            return [(trace, [rows(session, table, seed) for table in TABLES])
                    for seed, trace in zip(SEEDS, traces)]


class Differential(_Comparison):
    plain: ClassVar[Dict[Drivers, List[Any]]] = {}

    def expected(self, drivers: Drivers) -> List[Any]:
        if drivers not in self.plain:
            binds = self.binds(drivers, plugin=False)
            self.plain[drivers] = self.observe(
                drivers, lambda: [Run(Session(binds=binds), seed).run() for seed in SEEDS])
        return self.plain[drivers]

    def compare(self, drivers: Drivers, run: Callable[[], List[Any]]) -> None:
        expected = self.expected(drivers)
        self.assertTrue(any("IntegrityError" in trace for trace, _ in expected))
        self.assertTrue(any(all(kept) for _, kept in expected))
        for seed, found, wanted in zip(SEEDS, self.observe(drivers, run), expected):
            self.assertEqual(found, wanted, f"seed {seed}: {generate(seed)}")

    def compare_sessions(self, drivers: Drivers, client: Any,
                         block: Callable[[], Any] = nullcontext) -> None:
        cls, binds = session_class(client, early_hooks=True), self.binds(drivers)

        def run(seed: int) -> List[Any]:
            with block():
                return Run(cls(binds=binds), seed).run()

        self.compare(drivers, lambda: [run(seed) for seed in SEEDS])

    def test_postgresql_without_servers(self) -> None:
        self.compare_sessions(POSTGRESQL, self.offline)

    def test_mariadb_without_servers(self) -> None:
        self.compare_sessions(MARIADB, self.offline)

    def test_two_databases(self) -> None:
        self.compare_sessions(SPLIT, self.client)

    def test_two_databases_in_a_block(self) -> None:
        self.compare_sessions(SPLIT, self.client, lambda: self.client.transaction(local_first=True))

    def test_two_databases_in_a_called_service(self) -> None:
        cls, binds = session_class(self.client, early_hooks=True), self.binds(SPLIT)

        def run(seed: int) -> List[Any]:
            with cls() as caller, caller.begin():
                with self.client.join(assent.sqlalchemy.headers(caller)):
                    return Run(cls(binds=binds), seed).run()

        self.compare(SPLIT, lambda: [run(seed) for seed in SEEDS])

    def test_test_mode(self) -> None:
        with assent.Client(self.nowhere, test_mode=True) as client:
            self.compare_sessions(SPLIT, client, client.transaction)

    def test_asyncio(self) -> None:
        traces: List[Any] = []

        async def main(_: Any, sessions: Any) -> None:
            binds = dict(zip(TABLES, sessions.kw["binds"].values()))
            for seed in SEEDS:
                traces.append(await sessions(binds=binds).run_sync(
                    lambda session: Run(session, seed).run()))

        def run() -> List[Any]:
            self.run_async(main)
            return traces

        self.compare(SPLIT, run)

    def test_finds_the_differences_of_registered_engines(self) -> None:
        expected, binds = self.expected(POSTGRESQL), self.binds(POSTGRESQL, plugin=False)
        assent.sqlalchemy.register(binds[TABLES[0]], "bank_pg")
        self.addCleanup(assent.sqlalchemy._resources.clear)

        def run(seed: int) -> List[Any]:
            with suppress(assent.Error), self.offline.transaction(local_first=True):
                return Run(Session(binds=binds), seed).run()
            return []

        found = self.observe(POSTGRESQL, lambda: [run(seed) for seed in SEEDS])
        self.assertTrue(any(one == other for one, other in zip(found, expected)))
        self.assertNotEqual(found, expected)


class Nested(_Comparison, SafeguardsTest):
    """The reference is SQLAlchemy's own way to nest a Session: on the outer one's connections."""

    plain: ClassVar[Dict[Drivers, List[Any]]] = {}

    def url(self, driver: str) -> str:
        url = sa.make_url(super().url(driver))
        # An inner Session on a connection of its own would wait for the outer one's locks forever.
        if driver.startswith("psycopg"):
            url = url.update_query_dict({"options": "-c lock_timeout=10s"})
        return str(url.render_as_string(hide_password=False))

    def expected(self, drivers: Drivers) -> List[Any]:
        if drivers in self.plain:
            return self.plain[drivers]
        binds = self.binds(drivers, plugin=False)

        def open_session(outer: Any) -> Any:
            if outer is None:
                return Session(binds=binds)
            return Session(join_transaction_mode="create_savepoint",
                           binds={table: outer.connection({"mapper": table}) for table in TABLES})

        found = self.plain[drivers] = self.observe(
            drivers, lambda: [NestedRun(open_session, seed).run() for seed in SEEDS])
        self.assertTrue(any("IntegrityError" in trace and all(kept) for trace, kept in found))
        return found

    def run_all(self, client: Any, binds: Dict[Any, Any], block: Callable[[], Any] = nullcontext,
                **options: Any) -> List[Any]:
        cls, traces = session_class(client), []
        for seed in SEEDS:
            with block():
                traces.append(NestedRun(lambda _: cls(binds=binds, **options), seed).run())
        return traces

    def compare(self, drivers: Drivers, client: Any, **options: Any) -> None:
        expected, binds = self.expected(drivers), self.binds(drivers)
        self.assertEqual(self.observe(drivers, lambda: self.run_all(client, binds, **options)),
                         expected)

    def test_one_database(self) -> None:
        for drivers in (POSTGRESQL, MARIADB):
            self.compare(drivers, self.offline)

    def test_two_databases(self) -> None:
        self.compare(SPLIT, self.client, distributed=True)

    def test_two_databases_in_a_block(self) -> None:
        self.compare(SPLIT, self.client, block=lambda: self.client.transaction(local_first=True))

    def test_test_mode(self) -> None:
        with assent.Client(self.nowhere, test_mode=True) as client:
            self.compare(SPLIT, client, distributed=True)

    def test_asyncio(self) -> None:
        traces: List[Any] = []

        async def main(client: Any, sessions: Any) -> None:
            binds = {table: engine.sync_engine
                     for table, engine in zip(TABLES, sessions.kw["binds"].values())}
            traces.extend(await sessions().run_sync(
                lambda _: self.run_all(client, binds, distributed=True)))

        def run() -> List[Any]:
            self.run_async(main)
            return traces

        self.assertEqual(self.observe(SPLIT, run), self.expected(SPLIT))

    def test_nothing_survives_a_plain_transaction_around_them(self) -> None:
        cls, binds = session_class(self.offline), self.binds(POSTGRESQL)

        def run(seed: int) -> List[Any]:
            with binds[TABLES[0]].connect() as connection, connection.begin() as plain:
                with suppress(assent.Error):
                    NestedRun(lambda _: cls(binds=binds), seed).run()
                plain.rollback()
            return []

        self.assertEqual(self.observe(POSTGRESQL, lambda: [run(seed) for seed in SEEDS]),
                         [([], [[], []])] * COUNT)
