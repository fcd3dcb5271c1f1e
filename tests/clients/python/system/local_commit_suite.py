"""Every way to commit a local transaction, on a MariaDB that no agent serves.
test_django_processes.py runs it."""
import asyncio
import os
import re
from contextlib import ExitStack, closing
from functools import partial
from typing import Any, Callable, Dict, List
from unittest import mock
from urllib.parse import urlparse

import assent
import assent.sqlalchemy
import django_setup
import pymysql
import pytest
import sqlalchemy as sa
from assent._drivers import local
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from assent_testkit.wiretap import Wiretap
from django.db import connection as django_connection
from entries import execute, insert, require
from outage import stopped_server

Transact = Callable[[str], Any]  # Runs the statement in a local transaction.
PORT = urlparse(os.environ["MARIADB_URL"]).port or 0
TAP = Wiretap(PORT)
LOGIN: Dict[str, Any] = {"host": "127.0.0.1", "port": TAP.port, "user": "root"}
RESERVED = ExitStack()
NOWHERE = RESERVED.enter_context(stopped_server())
FAIL_AFTER_PREPARE = {b"BEGIN XA COMMIT": b"BEGIN XA END"}
KILL_AFTER_PREPARE = {b"BEGIN XA COMMIT": b"BEGIN KILL QUERY CONNECTION_ID(); XA COMMIT"}
FAIL_ROLLBACK = {b"XA ROLLBACK": b"XA END"}

django_setup.configure(__name__, ASSENT={"COORDINATORS": NOWHERE}, DATABASES={"default": {
    "ENGINE": "assent.django.backends.mysql", "HOST": "127.0.0.1", "PORT": TAP.port, "NAME": "bank",
    "USER": "root", "ASSENT_RESOURCE": "bank_my"}})


def with_driver(module: str, stack: ExitStack) -> Transact:
    client = stack.enter_context(assent.Client(NOWHERE, local_first=True))
    my = stack.enter_context(closing(require(module).connect(database="bank", **LOGIN)))
    return lambda sql: client.run(lambda _: execute(my, sql), connections={"bank_my": my})


def start_async_client(stack: ExitStack) -> Any:
    """Returns it with the function that runs a coroutine."""
    async def make() -> Any:
        return assent.AsyncClient(NOWHERE, local_first=True)

    run = stack.enter_context(closing(asyncio.new_event_loop())).run_until_complete
    client = run(make())
    stack.callback(run, client.close())
    return client, run


def with_aiomysql(stack: ExitStack) -> Transact:
    client, run = start_async_client(stack)
    my = stack.enter_context(closing(run(require("aiomysql").connect(db="bank", **LOGIN))))

    async def work(sql: str, _: object) -> None:
        await my.query(sql)

    return lambda sql: run(client.run(partial(work, sql), connections={"bank_my": my}))


def engine_of(driver: str, create: Any) -> Any:
    if sa.__version__.startswith("1."):
        pytest.skip("session_class needs SQLAlchemy 2")
    return create(f"mysql+{driver}://root@127.0.0.1:{TAP.port}/bank", plugins=["assent"],
                  assent_resource="bank_my")


def commit_session(cls: Any, bind: Any, sql: str) -> None:
    with cls(bind) as session, session.begin():
        session.execute(sa.text(sql))


def with_session(driver: str, stack: ExitStack, resets: bool = False, **options: Any) -> Transact:
    engine = engine_of(driver, sa.create_engine)
    stack.callback(engine.dispose)
    if resets:
        sa.event.listen(engine, "reset", lambda my, _record, _state: my.query("SET @tenant = NULL"))
    cls = assent.sqlalchemy.session_class(stack.enter_context(assent.Client(NOWHERE)), **options)
    return partial(commit_session, cls, engine)


def with_async_session(stack: ExitStack, **options: Any) -> Transact:
    engine = engine_of("aiomysql", require("sqlalchemy.ext.asyncio").create_async_engine)
    client, run = start_async_client(stack)
    stack.callback(run, engine.dispose())
    cls = assent.sqlalchemy.session_class(client, **options)
    return lambda sql: run(sa.util.greenlet_spawn(commit_session, cls, engine.sync_engine, sql))


def with_django(stack: ExitStack, **options: Any) -> Transact:
    def transact(sql: str) -> None:
        with require("assent.django").atomic(**options):
            execute(django_connection, sql)

    stack.callback(django_connection.close)
    return transact


# With a timeout, a framework commits through a unit.
WAYS: Dict[str, Callable[[ExitStack], Transact]] = {
    **{name: partial(with_driver, name) for name in ("pymysql", "MySQLdb", "mysql.connector")},
    "aiomysql": with_aiomysql,
    **{f"session on {name}": partial(with_session, name)
       for name in ("pymysql", "mysqldb", "mysqlconnector")},
    "session with a reset": partial(with_session, "pymysql", resets=True),
    "session with a unit": partial(with_session, "pymysql", timeout=HANG_TIMEOUT),
    "async session": with_async_session,
    "async session with a unit": partial(with_async_session, timeout=HANG_TIMEOUT),
    "django": with_django,
    "django with a unit": partial(with_django, timeout=HANG_TIMEOUT)}


def pytest_generate_tests(metafunc: Any) -> None:
    if "way" in metafunc.fixturenames:
        metafunc.parametrize("way", list(WAYS))
    if "fault" in metafunc.fixturenames:
        metafunc.parametrize("fault", [FAIL_AFTER_PREPARE, KILL_AFTER_PREPARE], ids=["end", "kill"])


def record(edits: Dict[bytes, bytes]) -> List[bytes]:
    """The requests from now on, as the client sends them."""
    def edit(request: bytes) -> bytes:
        requests.append(request)
        for old, new in edits.items():
            request = request.replace(old, new)
        return (len(request) - 4).to_bytes(3, "little") + request[3:] if edits else request

    requests: List[bytes] = []
    TAP.edit = edit
    return requests


def only_name(requests: List[bytes]) -> str:
    name, = re.findall(r"XA START '(\w+)'", b"".join(requests).decode("latin-1"))
    return str(name)


class TestLocalCommit:
    def setup_method(self) -> None:
        self.my = pymysql.connect(**{**LOGIN, "port": PORT}, database="bank", autocommit=True)
        self.stack = ExitStack()
        self.stack.callback(self.my.close)
        for sql in ("CREATE TABLE IF NOT EXISTS entries (v VARCHAR(40) PRIMARY KEY)",
                    "DELETE FROM entries", "DELETE FROM assent_names"):
            execute(self.my, sql)

    def teardown_method(self) -> None:
        self.stack.close()

    def assert_kept(self, *values: str) -> None:
        assert not execute(self.my, "XA RECOVER")
        assert execute(self.my, "SELECT v FROM entries ORDER BY v") == list(values)

    def commit_as_agent(self, name: str) -> None:
        wait_until("the session has closed", lambda: not execute(
            self.my, "SELECT id FROM information_schema.processlist "
                     "WHERE db = 'bank' AND id <> CONNECTION_ID()"))
        execute(self.my, f"XA COMMIT {local.xa_id(name, 'bank_my')}")

    def test_only_a_write_leaves_a_marker(self, way: str) -> None:
        requests, transact = record({}), WAYS[way](self.stack)
        transact(insert("a"))
        name, sent = only_name(requests), b"".join(requests)
        for sql in local.xa_commit(local.xa_id(name, "bank_my"), name):
            assert sql.encode() in sent
        assert b"SHOW WARNINGS" not in sent
        transact("SELECT v FROM entries")
        assert execute(self.my, "SELECT name FROM assent_names") == [name.encode()]
        self.assert_kept("a")

    def test_failure_after_prepare_is_unknown_despite_its_rollback(self, way: str) -> None:
        record(FAIL_AFTER_PREPARE)
        transact = WAYS[way](self.stack)
        with pytest.raises(assent.OutcomeUnknown, match="the commit was interrupted"):
            transact(insert("a"))
        record({})
        transact(insert("b"))
        self.assert_kept("b")

    def test_prepared_session_is_closed(self, way: str, fault: Dict[bytes, bytes]) -> None:
        requests = record({**fault, **FAIL_ROLLBACK})
        transact = WAYS[way](self.stack)
        with pytest.raises(assent.OutcomeUnknown):
            transact(insert("a"))
        self.commit_as_agent(only_name(requests))
        assert b"XA ROLLBACK" in requests[-1]
        self.assert_kept("a")

    def test_interrupted_rollback_closes_the_prepared_session(self) -> None:
        requests, transact = record(FAIL_AFTER_PREPARE), with_driver("pymysql", self.stack)
        with mock.patch.object(local._Xa, "rollback", side_effect=KeyboardInterrupt), \
                pytest.raises(KeyboardInterrupt):
            transact(insert("a"))
        self.commit_as_agent(only_name(requests))
        self.assert_kept("a")
