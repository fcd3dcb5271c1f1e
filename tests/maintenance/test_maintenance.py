"""Seeded routine events on one installation. README.md lists the environment variables."""
import itertools
import os
import random
import time
import unittest
from contextlib import ExitStack
from typing import Iterator, Sequence, Tuple

from assent_testkit.databases.templates import KINDS
from assent_testkit.waiting import wait_until
from database_service import DatabaseService, can_rename_hosts
from maintained_site import MaintainedSite
from routine_events import EVENTS

SEED = os.environ.get("MAINTENANCE_SEED", "1")
COUNT = int(os.environ.get("MAINTENANCE_EVENTS", "100"))
EVENT_KINDS = os.environ.get("MAINTENANCE_KINDS", "").split() or list(EVENTS)
DATABASES = os.environ.get("MAINTENANCE_DATABASES", "").split() or list(KINDS)

LACKS_MYSQL = "mysql" in DATABASES and not os.environ.get("ASSENT_MYSQL")
LACKS_HOST_NAMES = "host_name" in EVENT_KINDS and not can_rename_hosts()


def plan(kinds: Sequence[str], services: Sequence[DatabaseService],
         choice: random.Random) -> Iterator[Tuple[str, DatabaseService]]:
    """Each round has every kind once, and a kind visits every service before it repeats one."""
    while True:
        visits = {kind: choice.sample(services, len(services)) for kind in kinds}
        for _ in services:
            for kind in choice.sample(kinds, len(kinds)):
                yield kind, visits[kind].pop()


class Maintenance(unittest.TestCase):
    def test_routine_events_need_no_operator(self) -> None:
        self.assertLessEqual(set(EVENT_KINDS), set(EVENTS))
        kinds = [kind for kind in EVENT_KINDS if kind != "host_name" or not LACKS_HOST_NAMES]
        if not kinds:
            self.skipTest("no selected kind of event can run here")
        site = MaintainedSite(self.enterContext(ExitStack()), [
            kind for kind in DATABASES if kind != "mysql" or not LACKS_MYSQL], SEED)
        events = itertools.islice(plan(kinds, site.services, random.Random(SEED)), COUNT)
        for number, (kind, service) in enumerate(events, 1):
            name = f"event {number}, {kind}" + f" on {service.kind}" * (kind != "certificates")
            before, start = site.record.counts(), time.monotonic()
            with site.step(name):
                variant = EVENTS[kind](site, service, random.Random(f"{SEED} {number}"))
            duration = time.monotonic() - start
            with site.step(f"{name} ({variant})"):
                recovery, findings = site.require_recovery()
            print(f"{name} ({variant}): {duration:.1f} s, ok after {recovery:.1f} s; "
                  f"{dict(site.record.counts() - before)}", *sorted(findings), flush=True)
        with site.step("the final comparison"):
            site.require_equal_data()
            site.require_equal_replicas()
            wait_until("health is ok", lambda: not site.cluster.findings())
        print(f"seed {SEED}: {COUNT} events, {len(site.databases)} databases, "
              f"{dict(site.record.counts())}", flush=True)

    if LACKS_MYSQL:
        def test_mysql(self) -> None:
            self.skipTest("MySQL could not be fetched, so the events ran without it")

    if LACKS_HOST_NAMES:
        def test_host_names(self) -> None:
            self.skipTest("a new host name requires root with CAP_SYS_ADMIN")
