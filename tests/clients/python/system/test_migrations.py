"""Alembic and Django leave Assent's tables alone, as docs/guides/migrations.md says."""
import importlib.util
import subprocess
import sys
import unittest
from typing import Any, List, Optional, Set, Tuple

import assent.alembic
import sqlalchemy as sa
from assent_testkit.ports import HOST
from entries import require
from migrated import Databases, blocks

DJANGO = """
import sys, django.conf, django.core.management
django.conf.settings.configure(
    INSTALLED_APPS=["django.contrib.contenttypes"], DATABASES={"default": {
        "ENGINE": "assent.django.backends.mysql", "ASSENT_RESOURCE": "my", "NAME": "bank",
        "USER": "root", "HOST": sys.argv[1], "PORT": sys.argv[2]}})
django.setup()
for command in (["migrate"], ["flush", "--noinput"], ["inspectdb"]):
    django.core.management.call_command(*command)
"""


@unittest.skipUnless(importlib.util.find_spec("alembic"), "only the default environment has it")
class Migrations(unittest.TestCase):
    databases: Databases

    @classmethod
    def setUpClass(cls) -> None:
        cls.databases = Databases()
        cls.addClassCleanup(cls.databases.close)
        cls.databases.install_assent()
        for server in cls.databases.servers.values():
            server.run(*(f"CREATE TABLE {name} (id int PRIMARY KEY)"
                         for name in ("orders", "assent_forms", "legacy")))

    def dropped(self, name: str, configuration: str) -> Set[Tuple[Optional[str], str]]:
        """The tables of `bank` that a revision for the model `orders` would drop."""
        models = sa.MetaData()
        sa.Table("orders", models, sa.Column("id", sa.Integer, primary_key=True))
        driver = "postgresql+psycopg" if name == "pg" else "mysql+pymysql"
        engine = sa.create_engine(f"{driver}://{self.databases.users[name]}@{HOST}:"
                                  f"{self.databases.servers[name].port}/bank")
        self.addCleanup(engine.dispose)
        context = require("alembic.runtime.environment").EnvironmentContext(
            require("alembic.config").Config(), None)
        with engine.connect() as connection:
            exec(configuration, {"context": context, "connection": connection,
                                 "target_metadata": models})
            changes: List[Any] = require("alembic.autogenerate").compare_metadata(
                context.get_context(), models)
        return {(change[1].schema, change[1].name) for change in changes
                if change[0] == "remove_table" and not change[1].name.startswith("django_")}

    def test_filter_lists_exactly_the_objects_of_a_full_installation(self) -> None:
        self.assertEqual(self.databases.tables_of_assent(), sorted(assent.alembic.TABLES))
        found = self.dropped("pg", "context.configure(connection=connection, include_schemas=True)")
        self.assertEqual({schema for schema, _ in found}, {None, *assent.alembic.SCHEMAS})

    def test_alembic_would_drop_the_tables_without_the_filter(self) -> None:
        found = self.dropped("my", "context.configure(connection=connection)")
        self.assertLess(assent.alembic.TABLES, {table for _, table in found})

    def test_alembic_sees_only_the_tables_of_the_application(self) -> None:
        alone, composed = blocks("py")
        for name in self.databases.servers:
            self.assertEqual(self.dropped(name, alone), {(None, "assent_forms"), (None, "legacy")})
        self.assertEqual(self.dropped("pg", composed), {(None, "assent_forms")})

    def test_django_keeps_the_tables_and_their_rows(self) -> None:
        server, tables = self.databases.servers["my"], self.databases.tables_of_assent()
        identity = server.run("SELECT * FROM assent_identity")
        printed = subprocess.check_output([sys.executable, "-c", DJANGO, HOST, str(server.port)],
                                          text=True)
        self.assertIn("Applying contenttypes.0001_initial", printed)
        self.assertIn("class AssentNames(", printed)
        self.assertEqual(self.databases.tables_of_assent(), tables)
        self.assertTrue(identity)
        self.assertEqual(server.run("SELECT * FROM assent_identity"), identity)
        self.databases.commit("INSERT INTO orders VALUES (1)")
