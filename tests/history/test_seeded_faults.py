"""Runs campaign.py for each database. README.md lists the environment variables."""
import os
import random
import subprocess
import sys
import unittest
from collections import Counter
from typing import List

import campaign
from assent_testkit.databases.templates import KINDS

SEED = os.environ.get("HISTORY_SEED", "1")
COUNT = int(os.environ.get("HISTORY_FAULTS", "200"))
FAULTS = os.environ.get("HISTORY_KINDS", "").split() or list(campaign.FAULTS)
DATABASES = os.environ.get("HISTORY_DATABASES", "").split() or list(KINDS)


def plan(database: str) -> List[str]:
    """This database's share of the faults. Every kind occurs before any is repeated."""
    count = len(range(DATABASES.index(database), COUNT, len(DATABASES)))
    choice = random.Random(f"{database} {SEED}")
    faults: List[str] = []
    while len(faults) < count:
        faults += choice.sample(FAULTS, len(FAULTS))
    return faults[:count]


class SeededFaults(unittest.TestCase):
    def inject(self, database: str) -> None:
        if database not in DATABASES or not plan(database):
            self.skipTest("HISTORY_DATABASES and HISTORY_FAULTS leave it no faults")
        if os.geteuid() != 0 or subprocess.run(["unshare", "--net", "true"]).returncode != 0:
            self.skipTest("network namespaces require root with CAP_SYS_ADMIN")
        faults = plan(database)
        subprocess.run(["setpriv", "--pdeathsig", "KILL", "unshare", "--net", sys.executable,
                        campaign.__file__, database, SEED, *faults], check=True)
        counts = ", ".join(f"{count} {kind}" for kind, count in sorted(Counter(faults).items()))
        print(f"{database}, seed {SEED}: {len(faults)} faults: {counts}", flush=True)

    def test_postgresql(self) -> None:
        self.inject("postgresql")

    def test_mariadb(self) -> None:
        self.inject("mariadb")

    @unittest.skipUnless(os.environ.get("ASSENT_MYSQL"), "MySQL could not be fetched")
    def test_mysql(self) -> None:
        self.inject("mysql")
