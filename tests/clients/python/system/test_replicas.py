"""Reads on a standby, and in read-only transactions, beside the writes of a scope."""
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any, List

import sqlalchemy as sa
from alchemy_setup import Order, SessionsTest, Stock
from assent.sqlalchemy import session_class
from assent_testkit.databases.postgresql import Postgresql
from entries import execute, insert
from sqlalchemy import orm

DJANGO = """
import sys, django_setup
from django.http import HttpResponse
from django.test import Client
from django.urls import path

class Router:
    def db_for_read(self, *_, **__):
        return "replica"

def work(value, aliases):
    for alias in aliases:
        Entry.objects.using(alias).create(v=f"{value}-{Entry.objects.get().v}")
    print(bool(assent.current()._core.gtrid))
    return HttpResponse()

urlpatterns = [path("", lambda _: work("request", ["stock", "default"]))]
databases = {alias: django_setup.database(vendor, "assent.django.backends", ATOMIC_REQUESTS=True)
             for alias, vendor in (("default", "postgresql"), ("stock", "mysql"))}
databases["replica"] = {**databases["default"], "PORT": sys.argv[1], "ASSENT_RESOURCE": None}
Entry = django_setup.configure(__name__, ASSENT=django_setup.servers(), DATABASES=databases,
                               DATABASE_ROUTERS=[Router()], MIDDLEWARE=["assent.django.Middleware"])
import assent.django
assent.django.atomic(work)("local", ["default"])
assent.django.atomic(work)("block", ["default", "stock"])
Client().post("/")
"""


class Replicas(SessionsTest):
    port: int

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        execute(cls.pg, f"DELETE FROM entries; {insert('old')}")
        stack = ExitStack()
        cls.addClassCleanup(stack.close)
        standby = Postgresql(stack, cls.cluster.postgresql_server)
        standby.run("SELECT pg_wal_replay_pause()")  # It keeps the rows that exist now.
        cls.port = standby.port

    def test_router_of_django(self) -> None:
        promoted = subprocess.check_output(
            [sys.executable, "-c", DJANGO, str(self.port)], text=True, timeout=600,
            cwd=Path(__file__).parent, env=self.cluster.child_environment())
        self.assertEqual(promoted.split(), ["False", "True", "True"])
        self.assert_kept("block-old local-old request-old", "block-old request-old")

    def test_session_that_routes_reads(self) -> None:
        replica = sa.create_engine(self.url("psycopg"), connect_args={"port": self.port})
        self.addCleanup(replica.dispose)
        binds = {Order: self.engine("psycopg"), Stock: self.engine("pymysql")}

        def get_bind(session: Any, mapper: Any = None, clause: Any = None, **more: Any) -> Any:
            return replica if isinstance(clause, sa.Select) else binds[sa.inspect(mapper).class_]

        def work(client: Any, value: str, tables: List[Any]) -> None:
            cls = session_class(client, routing, independent=[replica])
            with cls() as session, session.begin():
                for table in tables:
                    session.add(table(v=f"{value}-{session.scalar(sa.select(Order.v))}"))

        routing = type("Routing", (orm.Session,), {"get_bind": get_bind})
        work(self.offline, "local", [Order])
        work(self.client, "global", [Stock, Order])
        with self.client.transaction(local_first=True):
            work(self.client, "block", [Order, Stock])
        self.assert_kept("block-old global-old local-old", "block-old global-old")

    def test_standby_as_a_member_is_local_or_refused(self) -> None:
        member = self.engine("psycopg", connect_args={"port": self.port})
        sessions = orm.sessionmaker(class_=session_class(self.client),
                                    binds={Order: member, Stock: self.engine("pymysql")})
        with sessions.begin() as session:
            self.assertEqual(session.query(Order).count(), 1)
        for tables in ((Order, Stock), (Stock, Order)):
            with self.assertRaisesRegex(sa.exc.DBAPIError, "not the primary|during recovery"), \
                    sessions.begin() as session:
                for table in tables:
                    session.execute(sa.select(Order) if table is Order else
                                    sa.insert(Stock).values(v="undone"))
        self.assert_kept("", "")

    def test_read_only_member_on_the_primary(self) -> None:
        reader = self.engine("psycopg", execution_options={"postgresql_readonly": True})
        sessions = orm.sessionmaker(class_=session_class(self.client),
                                    binds={Order: reader, Stock: self.engine("pymysql")})
        for value, tables in zip("ab", ((Order, Stock), (Stock, Order))):
            with sessions.begin() as session:
                for table in tables:
                    session.execute(sa.select(Order) if table is Order else
                                    sa.insert(Stock).values(v=value))
        self.assert_kept("", "a b")
