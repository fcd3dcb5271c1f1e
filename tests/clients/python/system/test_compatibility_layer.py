"""A process that uses only scopes loads no module of the compatibility layer."""
import os
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import List
from unittest import skipIf

import sqlalchemy as sa
from entries import EntriesTest

HERE = Path(__file__).parent
BACKEND = """
from django.db.backends.{vendor} import base
{imports}
class DatabaseWrapper({mixin}base.DatabaseWrapper):
    pass
"""
# The program calls nothing of assent.django, so only the import can have installed the guard.
ESCAPING_WRITE = """
import assent, django_setup, entries
from assent_testkit import clients, cluster
from django.db import connections

def configure(engines):
    django_setup.configure(__name__, DATABASES=dict(
        default=django_setup.database("postgresql", engines)))

{setup}
with clients.blocking_client(cluster.shared()) as client:
    try:
        with client.transaction():
            entries.execute(connections["default"], entries.insert("escaped"))
    except assent.InvalidArgument as error:
        print(error)
"""
needs_session_class = skipIf(sa.__version__.startswith("1."), "session_class needs SQLAlchemy 2")


class LayerTest(EntriesTest):
    def setUp(self) -> None:
        super().setUp()
        self.backends = Path(self.enterContext(TemporaryDirectory()))
        self.write_backends("derived", "from assent.django.backends import ScopeMixin",
                            "ScopeMixin, ")
        self.write_backends("foreign", "", "")

    def write_backends(self, package: str, imports: str, mixin: str) -> None:
        for vendor in ("postgresql", "mysql"):
            (self.backends / package / vendor).mkdir(parents=True)
            (self.backends / package / vendor / "base.py").write_text(
                BACKEND.format(vendor=vendor, imports=imports, mixin=mixin), "utf-8")

    def python(self, *arguments: str) -> str:
        environment = self.cluster.child_environment()
        environment["PYTHONPATH"] = os.pathsep.join(
            filter(None, [str(self.backends), environment.get("PYTHONPATH")]))
        ran = subprocess.run([sys.executable, *arguments], cwd=HERE, env=environment, text=True,
                             capture_output=True, timeout=600)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        return ran.stdout

    def modules_loaded_by(self, program: str) -> List[str]:
        modules = self.python("scopes_program.py", program).split()
        self.assert_kept("joined local promoted", "joined local promoted")
        return modules


class Scopes(LayerTest):
    def test_django(self) -> None:
        self.assertEqual(self.modules_loaded_by("django_scopes"), [])

    def test_django_imported_before_the_settings(self) -> None:
        self.assertEqual(self.modules_loaded_by("django_scopes_imported_before_the_settings"), [])

    def test_django_backends_that_the_application_derives(self) -> None:
        self.assertEqual(self.modules_loaded_by("django_scopes_on_derived_backends"), [])

    @needs_session_class
    def test_sqlalchemy(self) -> None:
        self.assertEqual(self.modules_loaded_by("sqlalchemy_scopes"), [])

    @needs_session_class
    def test_sqlalchemy_with_asyncio(self) -> None:
        self.assertEqual(self.modules_loaded_by("sqlalchemy_scopes_with_asyncio"), [])


class OlderIntegrations(LayerTest):
    """The first two tests show that the program would report the layer."""

    @needs_session_class
    def test_register(self) -> None:
        self.assertIn("assent._compat.sqlalchemy.registered",
                      self.modules_loaded_by("sqlalchemy_scopes_and_register"))

    def test_djangos_own_backends(self) -> None:
        self.assertIn("assent._compat.django.blocks", self.modules_loaded_by("django_own_backends"))

    def test_writes_are_guarded_in_each_order_of_setup(self) -> None:
        for setup in ('configure("django.db.backends"); import assent.django',
                      'import assent.django; configure("django.db.backends")',
                      'configure("foreign"); connections["default"]; import assent.django',
                      'configure("foreign"); import assent.django'):
            with self.subTest(setup):
                self.assertIn("would not be part of the transaction",
                              self.python("-c", ESCAPING_WRITE.format(setup=setup)))
        self.assert_kept("", "")
