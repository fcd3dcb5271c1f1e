# mypy: allow-untyped-decorators
"""publish with the plain API and with SQLAlchemy, and the runs of django_publish_suite.py. An
outbox adds a statement to every branch, so these tests have servers of their own."""
import asyncio
import importlib.util
import json
import os
import subprocess
import sys
from contextlib import ExitStack, closing, contextmanager, nullcontext, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, Callable, Dict, Iterator

import aiomysql
import assent
import assent.sqlalchemy
import asyncpg
import mysql.connector
import MySQLdb
import psycopg
import psycopg2
import pymysql
import pytest
import sqlalchemy as sa
from alchemy_setup import Order, Stock
from assent.sqlalchemy import publish
from assent_testkit.clients import PATIENCE, async_client, blocking_client
from assent_testkit.cluster import Cluster
from assent_testkit.programs import assentctl
from entries import execute, require, sample
from outage import stopped_server
from outbox_setup import MY, PG, RESOURCES, TRACE, Outboxes, publish_samples, samples, texts
from resumed_setup import call
from sqlalchemy.orm import sessionmaker

HERE = Path(__file__).parent
needs_sessions = pytest.mark.skipif(sa.__version__.startswith("1."),
                                    reason="session_class needs SQLAlchemy 2")
CONNECT: Dict[str, Callable[[Cluster], Any]] = {
    "psycopg2": lambda one: psycopg2.connect(one.postgresql),
    "psycopg": lambda one: psycopg.connect(one.postgresql),
    "psycopg_async": lambda one: psycopg.AsyncConnection.connect(one.postgresql),
    "asyncpg": lambda one: asyncpg.connect(one.postgresql),
    "pymysql": lambda one: one.connect_mariadb(ssl_disabled=True),
    "pymysql in gbk": lambda one: one.connect_mariadb(ssl_disabled=True, charset="gbk",
                                                      sql_mode="NO_BACKSLASH_ESCAPES"),
    "mysqldb": lambda one: MySQLdb.connect(**one.mariadb),
    "mysql.connector": lambda one: mysql.connector.connect(**one.mariadb, use_pure=True),
    "aiomysql": lambda one: aiomysql.connect(host=one.mariadb["host"], port=one.mariadb["port"],
                                             user="root", db="bank")}
ASYNCHRONOUS = ["psycopg_async", "asyncpg", "aiomysql"]
SQL = {PG: ("SELECT", "assent_messages.outbox"), MY: ("CALL", "assent_outbox")}


def resource_of(driver: str) -> str:
    return MY if "mysql" in driver else PG


@pytest.fixture(scope="module", params=["mariadb", *["mysql"] * bool(os.getenv("ASSENT_MYSQL"))])
def kind(request: Any) -> Any:
    return request.param


@pytest.fixture(scope="module")
def cluster(kind: str) -> Iterator[Cluster]:
    started = Cluster(mysql=kind == "mysql")
    with started.members:
        Outboxes(started).install()
        for resource in RESOURCES:
            Outboxes(started).run(resource, "CREATE TABLE entries (v VARCHAR(40) PRIMARY KEY)")
        yield started


@pytest.fixture
def outboxes(cluster: Cluster) -> Iterator[Outboxes]:
    """A test must have taken all that it has published."""
    found = Outboxes(cluster)
    yield found
    assert [found.payloads(resource) for resource in RESOURCES] == ["", ""]


@pytest.fixture
def cleanup(monkeypatch: Any) -> Iterator[ExitStack]:
    monkeypatch.setenv("ASSENT_SAFEGUARDS", "1")
    with ExitStack() as stack:
        yield stack


@pytest.fixture
def client(cluster: Cluster, cleanup: ExitStack) -> assent.Client:
    return cleanup.enter_context(blocking_client(cluster))


@pytest.fixture
def offline(cleanup: ExitStack) -> assent.Client:
    """It can't promote a transaction."""
    nowhere = cleanup.enter_context(stopped_server())
    return cleanup.enter_context(assent.Client(nowhere, agents=nowhere, local_first=True,
                                               patience=replace(PATIENCE, promote=0.05)))


def url_of(cluster: Cluster, driver: str, database: str = "bank") -> str:
    if resource_of(driver) == MY:
        return f"mysql+{driver}://root@127.0.0.1:{cluster.mariadb['port']}/{database}"
    return cluster.postgresql.replace("://", f"+{driver}://").replace("/bank", f"/{database}")


@pytest.fixture
def engine(cluster: Cluster, cleanup: ExitStack) -> Callable[..., Any]:
    def create(driver: str, database: str = "bank") -> Any:
        created = (sa.create_engine("sqlite://") if driver == "sqlite" else sa.create_engine(
            url_of(cluster, driver, database), plugins=["assent"],
            assent_resource=resource_of(driver)))
        cleanup.callback(created.dispose)
        return created

    return create


def sessions(client: Any, **options: Any) -> Any:
    return sessionmaker(class_=assent.sqlalchemy.session_class(client), **options)


@pytest.mark.parametrize("driver", [one for one in CONNECT if one not in ASYNCHRONOUS])
def test_own_connection(driver: str, cluster: Cluster, outboxes: Outboxes, client: assent.Client,
                        offline: assent.Client) -> None:
    resource = resource_of(driver)
    with closing(CONNECT[driver](cluster)) as connection:
        for one in (offline, client):
            with one.transaction(connections={resource: connection}) as tx:
                expected = publish_samples(driver, partial(tx.publish, resource))
            assert outboxes.take(resource) == expected


@pytest.mark.parametrize("driver", [*ASYNCHRONOUS, "psycopg2"])
def test_own_connection_with_asyncio(driver: str, cluster: Cluster, outboxes: Outboxes) -> None:
    resource = resource_of(driver)

    async def main() -> Any:
        connection = CONNECT[driver](cluster)
        connection = await connection if driver in ASYNCHRONOUS else connection
        try:
            async with async_client(cluster) as client, client.transaction(
                    connections={resource: connection}) as tx:
                return {await tx.publish(resource, "events", **arguments): row
                        for arguments, row in samples(driver)}
        finally:
            if asyncio.iscoroutine(closed := connection.close()):
                await closed

    expected = asyncio.run(main())
    assert outboxes.take(resource) == expected


@pytest.mark.parametrize("resource", RESOURCES)
def test_through_an_agent(resource: str, cluster: Cluster, outboxes: Outboxes,
                          client: assent.Client) -> None:
    async def main() -> Any:
        async with async_client(cluster, local_first=True) as client, client.transaction() as tx:
            return {await tx.publish(resource, "events", **arguments): row
                    for arguments, row in samples("asyncio")}

    expected = client.run(lambda tx: publish_samples("agent", partial(tx.publish, resource)))
    with suppress(LookupError), client.transaction() as tx:
        tx.publish(resource, "events", "undone")
        raise LookupError
    assert outboxes.take(resource) == expected
    expected = asyncio.run(main())
    assert outboxes.take(resource) == expected


def test_trace_context_does_not_promote(cluster: Cluster, outboxes: Outboxes,
                                        offline: assent.Client) -> None:
    with closing(cluster.connect_postgresql()) as connection, offline.transaction(
            connections={PG: connection}, traceparent=TRACE) as tx:
        returned = tx.publish(PG, "events", "")
    assert outboxes.take(PG)[returned][1]["traceparent"] == TRACE


@pytest.mark.parametrize("driver", ["psycopg", "pymysql"])
def test_database_error_is_that_of_any_statement(driver: str, cluster: Cluster, outboxes: Outboxes,
                                                 client: assent.Client) -> None:
    resource, errors = resource_of(driver), (psycopg.Error, pymysql.Error)
    with closing(CONNECT[driver](cluster)) as connection:
        with client.transaction(connections={resource: connection}) as tx:
            execute(connection, "SAVEPOINT attempt")
            with pytest.raises(errors, match="unknown destination"):
                tx.publish(resource, "absent", "")
            execute(connection, "ROLLBACK TO SAVEPOINT attempt")
            tx.publish(resource, "events", "kept")
        with pytest.raises(assent.Aborted, match="unknown destination"), client.transaction(
                connections={resource: connection}) as tx:
            tx.publish(resource, "events", "undone")
            with pytest.raises(errors):
                tx.publish(resource, "absent", "")
    with pytest.raises(assent.Aborted, match="(?i)read.only"), client.transaction() as tx:
        tx.open(resource, read_only=True)
        tx.publish(resource, "events", "read only")
    assert outboxes.payloads(resource) == "kept"


def schema_of(resource: str, kind: str) -> str:
    return assentctl("outbox", "schema", "postgresql" if resource == PG else kind, "--json")


@contextmanager
def without_routine(outboxes: Outboxes, resource: str, kind: str) -> Iterator[None]:
    outboxes.run(resource, "DROP PROCEDURE assent_publish_message" if resource == MY else
                 "DROP FUNCTION " + ", ".join(
                     f"assent_publish_message(text, text, {payload}, text, text, text, text, bool)"
                     for payload in ("text", "bytea")))
    try:
        yield
    finally:
        outboxes.run(resource, *json.loads(schema_of(resource, kind))["statements"])


@pytest.mark.parametrize("driver", ["psycopg2", "mysqldb"])
def test_missing_routine_names_the_remedy(driver: str, kind: str, cluster: Cluster, engine: Any,
                                          outboxes: Outboxes, client: assent.Client) -> None:
    resource = resource_of(driver)
    remedy = f"is missing: run `assentctl resource init {resource} --outbox`"
    with without_routine(outboxes, resource, kind), closing(CONNECT[driver](cluster)) as own:
        with pytest.raises(assent.Aborted, match=remedy):
            client.run(lambda tx: tx.publish(resource, "events", ""))
        with pytest.raises(assent.InvalidArgument, match=remedy):
            client.run(lambda tx: tx.publish(resource, "events", ""), connections={resource: own})
        if not sa.__version__.startswith("1."):
            with pytest.raises(assent.InvalidArgument, match=remedy), sessions(
                    client, bind=engine(driver)).begin() as session:
                publish(session, "events", "")


def test_missing_grant_names_the_remedy(cluster: Cluster, outboxes: Outboxes,
                                        offline: assent.Client) -> None:
    outboxes.run(PG, "CREATE ROLE reader LOGIN")
    outboxes.run(MY, "CREATE USER reader@'127.0.0.1'")
    outboxes.run(MY, "GRANT SELECT ON bank.* TO reader@'127.0.0.1'")
    for resource, connection in ((PG, psycopg.connect(cluster.postgresql, user="reader")),
                                 (MY, pymysql.connect(**{**cluster.mariadb, "user": "reader"}))):
        with closing(connection), pytest.raises(assent.InvalidArgument, match="grant it EXECUTE"):
            offline.run(lambda tx: tx.publish(resource, "events", ""),
                        connections={resource: connection})


def joined(client: assent.Client, work: Callable[[Any], Any]) -> Any:
    """A service for resumed_setup.call. LookupError fails the call."""
    def serve(headers: Dict[str, str]) -> Any:
        status, join = 500, client.join(headers)
        with suppress(LookupError), join:
            work(join)
            status = 200
        return status, next(iter(join.reply_headers().values()))

    return serve


@pytest.mark.parametrize("way", ["agent", pytest.param("session", marks=needs_sessions)])
@pytest.mark.parametrize("driver", ["psycopg", "pymysql"])
def test_failed_call_undoes_only_its_own_message(way: str, driver: str, cluster: Cluster,
                                                 outboxes: Outboxes, client: assent.Client,
                                                 engine: Any, cleanup: ExitStack) -> None:
    service = cleanup.enter_context(blocking_client(cluster))
    factory = sessions(service, bind=engine(driver)) if way == "session" else None

    def work(payload: str, join: assent.Transaction) -> None:
        if factory is None:
            join.publish(resource_of(driver), "events", payload, key="one")
        else:
            with factory.begin() as session:
                publish(session, "events", payload, key="one")
        if payload == "failed":
            raise LookupError

    with client.transaction() as tx:
        assert [call(tx, joined(service, partial(work, payload)))
                for payload in ("first", "failed", "third")] == [200, 500, 200]
    with suppress(LookupError), client.transaction() as tx:
        call(tx, joined(service, partial(work, "aborted")))
        raise LookupError
    assert outboxes.payloads(resource_of(driver)) == "first third"


@pytest.mark.parametrize("driver", ["psycopg", "pymysql"])
def test_test_mode_follows_the_savepoints_of_a_connection(driver: str, cluster: Cluster,
                                                          outboxes: Outboxes) -> None:
    client, resource = assent.Client(test_mode=True), resource_of(driver)
    with closing(CONNECT[driver](cluster)) as connection, client.transaction(
            connections={resource: connection}) as tx:
        tx.publish(resource, "events", "first")
        execute(connection, "SAVEPOINT outer_one")
        execute(connection, "SAVEPOINT inner_one")
        tx.publish(resource, "events", "released and undone")
        execute(connection, "RELEASE SAVEPOINT inner_one")
        execute(connection, "ROLLBACK TO SAVEPOINT outer_one")
        tx.publish(resource, "events", "second")
        execute(connection, "BEGIN")
        tx.publish(resource, "events", "undone")
        connection.rollback()
    assert texts(client.published) == "first second"


def test_sample_of_the_guide() -> None:
    names = {"assent": assent}
    exec(sample("tx.publish(") + sample("client.published") + "test_order_is_announced()", names)


@needs_sessions
@pytest.mark.parametrize("driver", ["psycopg", "psycopg2", "pymysql", "mysqldb"])
def test_session_stays_local(driver: str, outboxes: Outboxes, offline: assent.Client,
                             engine: Any) -> None:
    with sessions(offline, bind=engine(driver)).begin() as session:
        expected = publish_samples(driver, partial(publish, session))
    assert outboxes.take(resource_of(driver)) == expected


@needs_sessions
@pytest.mark.parametrize("test_mode", [False, True])
@pytest.mark.parametrize("driver", ASYNCHRONOUS)
def test_async_session(driver: str, test_mode: bool, cluster: Cluster, outboxes: Outboxes) -> None:
    extension, resource = require("sqlalchemy.ext.asyncio"), resource_of(driver)

    async def main() -> None:
        engine = extension.create_async_engine(url_of(cluster, driver), plugins=["assent"],
                                               assent_resource=resource)
        client = assent.AsyncClient(test_mode=True) if test_mode else async_client(cluster)
        factory = extension.async_sessionmaker(
            engine, sync_session_class=assent.sqlalchemy.session_class(client))
        async with client, factory.begin() as session:
            with pytest.raises(assent.InvalidArgument, match="run_sync"):
                publish(session, "events", "")
            expected = {await session.run_sync(publish, "events", bind=engine, **arguments): row
                        for arguments, row in samples(driver)}
        await engine.dispose()
        if test_mode:
            assert [one.id for one in client.published] == list(expected)
        else:
            assert outboxes.take(resource) == expected

    asyncio.run(main())


@needs_sessions
def test_choice_of_the_outbox(outboxes: Outboxes, client: assent.Client, engine: Any) -> None:
    orders, stock, replica = engine("psycopg"), engine("pymysql"), engine("psycopg")
    factory = sessionmaker(class_=assent.sqlalchemy.session_class(client, independent=[replica]),
                           binds={Order: orders, Stock: stock})
    exec(sample("sqlalchemy.publish(", "sqlalchemy") + "place_order('a')",
         {"assent": assent, "Session": factory, "Order": Order})
    with factory.begin() as session:
        for bind, complaint in ((None, "no engine"), ("bank_pg", "no engine"),
                                (replica, "independent")):
            with pytest.raises(assent.InvalidArgument, match=complaint):
                publish(session, "events", "", bind=bind)
        publish(session, "events", "order", bind=orders)
        publish(session, "events", "stock", bind=Stock)
    assert [outboxes.payloads(one) for one in RESOURCES] == ['{"order":"a"} order', "stock"]


def nested_work(factory: Any) -> None:
    """It keeps the messages a to d."""
    with factory.begin() as session:
        publish(session, "events", "a")
        with suppress(LookupError), session.begin_nested():
            with session.begin_nested():
                publish(session, "events", "released and undone")
            raise LookupError
        with session.begin_nested():
            publish(session, "events", "b")
        with suppress(LookupError), factory.begin() as inner:
            publish(inner, "events", "undone by an inner session")
            raise LookupError
        with factory.begin() as inner:
            publish(inner, "events", "c")
    with factory() as session:
        publish(session, "events", "rolled back")
        session.rollback()
        publish(session, "events", "d")
        session.commit()
        publish(session, "events", "closed")
    with suppress(LookupError), factory.begin():
        with factory.begin() as inner:
            publish(inner, "events", "undone by the outer session")
        raise LookupError


@needs_sessions
@pytest.mark.parametrize("in_block", [False, True])
@pytest.mark.parametrize("driver", ["psycopg", "pymysql"])
def test_savepoints_of_sessions(driver: str, in_block: bool, outboxes: Outboxes,
                                client: assent.Client, engine: Any) -> None:
    block: Any = client.transaction() if in_block else nullcontext()
    with block:
        nested_work(sessions(client, bind=engine(driver)))
    assert outboxes.payloads(resource_of(driver)) == "a b c d"


@needs_sessions
@pytest.mark.parametrize("rolled_back", [False, True])
@pytest.mark.parametrize("in_block", [False, True])
@pytest.mark.parametrize("driver", ["psycopg", "pymysql", "sqlite"])
def test_test_mode_of_sessions(driver: str, in_block: bool, rolled_back: bool, outboxes: Outboxes,
                               engine: Any) -> None:
    names: Dict[str, Any] = {"assent": assent, "sessionmaker": sessionmaker,
                             "contextmanager": contextmanager}
    exec(sample("def rolled_back", "sqlalchemy"), names)
    client, factory, bind = names["client"], names["Session"], engine(driver)
    factory.configure(bind=bind)
    with names["rolled_back"](bind) if rolled_back else nullcontext():
        with client.transaction() if in_block else nullcontext():
            nested_work(factory)
            assert not (in_block and client.published)
        with suppress(LookupError), client.transaction():
            with factory.begin() as session:
                publish(session, "events", "undone by the block")
            raise LookupError
    assert texts(client.published) == "a b c d"


@needs_sessions
@pytest.mark.parametrize("test_mode", [False, True])
def test_publishing_is_a_write_of_the_session(test_mode: bool, outboxes: Outboxes,
                                              client: assent.Client, engine: Any) -> None:
    client = assent.Client(test_mode=True) if test_mode else client
    factory = sessions(client, bind=engine("psycopg"))
    with factory() as outer, factory() as other:
        publish(outer, "events", "")
        with pytest.raises(assent.InvalidArgument, match="detached"):
            publish(other, "events", "")
    with pytest.raises(assent.InvalidArgument, match="assent.sqlalchemy.publish"):
        with factory.begin() as session:
            publish(session, "events", "")
            assent.sqlalchemy.transaction(session).publish(PG, "events", "")


@contextmanager
def unserved_database(resource: str, cluster: Cluster) -> Iterator[str]:
    with closing(cluster.connect_postgresql() if resource == PG else
                 cluster.connect_mariadb()) as connection:
        if resource == PG:
            connection.autocommit = True
        execute(connection, "CREATE DATABASE unserved")
        yield "unserved"
        execute(connection, "DROP DATABASE unserved")


@needs_sessions
@pytest.mark.skipif(not importlib.util.find_spec("alembic"),
                    reason="only the default environment has it")
@pytest.mark.parametrize("driver", ["psycopg", "psycopg2", "pymysql", "mysqldb"])
def test_sql_routine_after_an_alembic_revision(
        driver: str, kind: str, cluster: Cluster, outboxes: Outboxes, client: assent.Client,
        engine: Any, tmp_path: Path) -> None:
    resource, versions = resource_of(driver), tmp_path / "versions"
    verb, table = SQL[resource]
    versions.mkdir()
    (versions / "outbox.json").write_text(schema_of(resource, kind))
    (versions / "outbox.py").write_text(
        "revision, down_revision = 'outbox', None\n" + sample("outbox.json", "sqlalchemy"))
    (tmp_path / "env.py").write_text(
        "from alembic import context\n"
        "with context.config.attributes['engine'].connect() as connection:\n"
        "    context.configure(connection=connection)\n"
        "    with context.begin_transaction():\n"
        "        context.run_migrations()\n")
    with unserved_database(resource, cluster) as name:
        bind = engine(driver, name)
        config = require("alembic.config").Config(attributes={"engine": bind})
        config.set_main_option("script_location", str(tmp_path))
        require("alembic.command").upgrade(config, "head")
        declare = sample("declare_destinations(", "sqlalchemy")
        with pytest.raises(assent.InvalidArgument, match="only in test mode"):
            exec(declare, {"assent": assent, "Session": sessions(client, bind=bind)})
        factory = sessions(assent.Client(test_mode=True), bind=bind)
        exec(declare * 2, {"assent": assent, "Session": factory})
        with factory.begin() as session:
            session.execute(sa.text(f"{verb} assent_publish('order_events', 'ada', '1', NULL)"))
            assert session.scalar(sa.text(f"SELECT count(*) FROM {table}")) == 1
        bind.dispose()


DJANGO_SETTINGS = """
import django_setup
SECRET_KEY, INSTALLED_APPS, USE_TZ = "test", ["shop"], True
ASSENT = {{"SAFEGUARDS": True, "TEST_MODE": True}}
DATABASES = {{"default": django_setup.database({vendor!r}, "assent.django.backends")}}
"""
DJANGO_TESTS = """
import assent.django
from django.db import connection
from django.test import TestCase
{sample}
    def test_routine(self):
        with assent.django.atomic(), connection.cursor() as cursor:
            cursor.execute("{verb} assent_publish('order_events', 'ada', '1', NULL)")
            cursor.execute("SELECT count(*) FROM {table}")
            self.assertEqual(cursor.fetchone(), (1,))
"""


def run_python(cluster: Cluster, folder: Path, *arguments: str, **variables: str) -> str:
    inherited = cluster.child_environment()
    path = os.pathsep.join([str(HERE), inherited["PYTHONPATH"]])
    ran = subprocess.run([sys.executable, *arguments], text=True, timeout=600, cwd=folder,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         env={**inherited, "PYTHONPATH": path, **variables})
    assert ran.returncode == 0, ran.stdout
    return ran.stdout


@pytest.mark.parametrize("resource", RESOURCES)
def test_sql_routine_after_a_django_migration(resource: str, kind: str, cluster: Cluster,
                                              tmp_path: Path) -> None:
    vendor, (verb, table) = "postgresql" if resource == PG else "mysql", SQL[resource]
    (tmp_path / "shop/migrations").mkdir(parents=True)
    for name, text in {
            "settings.py": DJANGO_SETTINGS.format(vendor=vendor),
            "shop/__init__.py": "", "shop/migrations/__init__.py": "",
            "shop/migrations/outbox.json": schema_of(resource, kind),
            "shop/migrations/0001_outbox.py": sample("outbox.json", "django"),
            "shop/tests.py": DJANGO_TESTS.format(sample=sample("declare_destinations(", "django"),
                                                 verb=verb, table=table)}.items():
        (tmp_path / name).write_text(text)
    assert "Ran 1 test" in run_python(cluster, tmp_path, "-m", "django", "test", "--noinput",
                                      "--settings=settings")


@pytest.mark.parametrize("program", [["-m", "pytest", "django_publish_suite.py"],
                                     ["django_other_drivers.py"]], ids=["preferred", "other"])
def test_django_on_its_drivers(program: Any, cluster: Cluster, outboxes: Outboxes) -> None:
    run_python(cluster, HERE, *program, "--confcutdir=..",
               ASSENT_TEST_DJANGO_SUITE="django_publish_suite.py")
