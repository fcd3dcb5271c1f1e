"""Scenarios of the conformance suite on databases that have an outbox, so that every prepare has a
seal. with_scenarios_of selects the suite and the clients: the current ones, or a release's."""
import importlib
import os
import re
import subprocess
import sys
import unittest
from contextlib import closing
from typing import Any, List

import test_conformance

# A release's scenarios use its own fixtures.
cluster = sys.modules.get("cluster") or importlib.import_module("assent_testkit.cluster")
_SAMPLE = re.compile(r"\.(Joins|Outcomes|Promotion)\.")


def _install(kind: str, shell: List[str]) -> None:
    script = subprocess.check_output([f"{os.environ['ASSENT_BIN']}/assentctl", "outbox", "schema",
                                      kind], env={"PATH": os.defpath})
    subprocess.run(shell, input=script, check=True, stdout=subprocess.DEVNULL)


def _seal_calls() -> int:
    with closing(cluster.shared().connect_postgresql()) as connection:
        cursor = connection.cursor()
        cursor.execute("SELECT sum(calls) FROM pg_stat_user_functions WHERE funcname = 'seal'")
        return int(cursor.fetchone()[0] or 0)


class Seals(unittest.TestCase):
    def runTest(self) -> None:
        """The scenarios have run with seals."""
        cluster.wait_until("PostgreSQL has counted a seal", _seal_calls)


def load_tests(loader: unittest.TestLoader, *_: Any) -> unittest.TestSuite:
    servers = cluster.shared()
    _install("postgresql", ["psql", "-X", "-v", "ON_ERROR_STOP=1", servers.postgresql, "-f", "-",
                            "-c", "ALTER SYSTEM SET track_functions = 'pl'",
                            "-c", "SELECT pg_reload_conf()"])
    _install("mariadb", ["mariadb", "--no-defaults",
                         *(f"--{key}={value}" for key, value in servers.mariadb.items())])
    scenarios: Any = test_conformance.load_tests(loader)
    return unittest.TestSuite([*(one for one in scenarios if _SAMPLE.search(one.id())), Seals()])
