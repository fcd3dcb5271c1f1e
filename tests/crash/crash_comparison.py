"""Crashes a database, and compares its data with the outcomes reported to the applications."""
import random
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Dict, Set

import remedies
from assent_testkit.databases.server import Server
from crash_site import MARIADB, Site
from writers import GLOBAL, HOT_ROWS, Reports, Writer, global_ones

MISSING = "acknowledged commits are missing"
_REPEATED = "MDEV-21469"
_WAYS = ("plain", "local", "local", "local", *GLOBAL)
_LOAD_SECONDS_MAX = 0.4  # After every writer has committed.


class Comparison:
    def __init__(self, site: Site, seed: str) -> None:
        self._site = site
        self._choice = random.Random(f"{site.kind} {seed}")
        self._client = site.enter_context(site.client_of(site.primary))
        self._reports = Reports()
        self._remedied: Counter[str] = Counter()
        site.database.run(*(f"INSERT INTO totals VALUES ('{row}', 0)" for row in HOT_ROWS))

    def summary(self) -> str:
        reports = self._reports
        ways = Counter(entry.split()[0] for entry in reports.committed)
        commits = ", ".join(f"{count} {way}" for way, count in sorted(ways.items()))
        remedied = ", ".join(f"{count} {cause}" for cause, count in self._remedied.items())
        return (f"committed: {commits}; {len(reports.aborted)} aborted, "
                f"{len(reports.unknown)} unknown; remedies: {remedied or 'none'}")

    def _writer(self, way: str) -> Writer:
        return Writer(self._site, self._client, way, self._reports, self._choice.random())

    def crash_when_idle(self) -> None:
        """After one local commit, which no later transaction flushes to disk."""
        with closing(self._site.connect()) as connection:
            self._writer("local").write({"bank": connection})
            self._site.crash()
        self._site.restart()
        self._check_local_commits()
        self._recover(restricted_writers=0)

    def crash_under_load(self) -> None:
        site = self._site
        restricted = self._choice.choice((0, 0, 2))
        if site.kind in MARIADB:
            site.set_binlog_grants(self._choice.random() < 0.5)
            site.replica.run("FLUSH LOCAL BINARY LOGS")  # Shortens the remedies' search.
        writers = [self._writer(way) for way in (*_WAYS, *["restricted"] * restricted)]
        stop = threading.Event()
        with ThreadPoolExecutor(len(writers)) as threads:
            running = [threads.submit(writer.run, stop) for writer in writers]
            try:
                site.expect("every writer commits", lambda: all(
                    writer.commits or future.done() for writer, future in zip(writers, running)))
                time.sleep(self._choice.uniform(0, _LOAD_SECONDS_MAX))
                site.crash()
            except AssertionError as error:
                raise AssertionError(f"{error}\n{writers}") from None
            finally:
                stop.set()
            site.restart()
            self._check_local_commits()
            for future in running:
                future.result()
        self._recover(restricted)

    def _check_local_commits(self) -> None:
        """Waits for no agent: like plain commits, they must be visible once the server is up."""
        committed = self._reports.committed.copy()
        missing = committed - global_ones(committed) - self._site.database.entries()
        assert not missing, f"{MISSING}: {missing}"

    def _recover(self, restricted_writers: int) -> None:
        site = self._site
        site.expect("every acknowledged commit is visible without a remedy",
                    lambda: self._reports.committed <= site.database.entries())
        if site.kind in MARIADB:
            remedied = self._follow_remedies()
            assert len(remedied[remedies.UNIDENTIFIED]) <= restricted_writers, remedied
            assert not (site.binlog_grants and remedied[_REPEATED]), f"despite grants: {remedied}"
            self._remedied.update({cause: len(xids) for cause, xids in remedied.items()})
        site.expect("every transaction has ended", lambda: not site.report("list")["transactions"])
        self._check_released("primary", site.database)
        self._check_released("ledger", site.ledger.database)
        if site.kind == "postgresql":  # The standby learns of the crash's aborts at once.
            site.database.run("CHECKPOINT")
        site.wait_for_replica()
        self._check_released("replica", site.replica)
        self._check_data()
        site.wait_until_healthy()

    def _follow_remedies(self) -> Dict[str, Set[str]]:
        """Returns the XIDs that needed an operator, by cause."""
        site, primary, replica = self._site, self._site.database, self._site.replica
        done: Dict[str, Set[str]] = {
            remedies.ONLY_ON_REPLICA: set(), remedies.UNIDENTIFIED: set(), _REPEATED: set()}

        def newly_reported(cause: str, message: str) -> Set[str]:
            xids = set(remedies.xids_in(message)) - done[cause] if cause in message else set()
            done[cause] |= xids
            return xids

        def settled() -> bool:
            for message in site.problems():
                for xid in newly_reported(remedies.UNIDENTIFIED, message):
                    remedies.finish_unidentified(primary, xid)
                for xid in newly_reported(remedies.ONLY_ON_REPLICA, message):
                    remedies.roll_back_on_replica(primary, replica, xid)
                if remedies.STOPPED in message and (end := remedies.skip_repeated_finish(replica)):
                    done[_REPEATED].add(end)
            if primary.prepared():
                return False
            position = primary.value("SELECT @@gtid_binlog_pos")
            return (replica.value(f"SELECT MASTER_GTID_WAIT('{position}', 0.2)") == 0
                    and not replica.prepared())

        site.expect("the remedies leave nothing prepared, and the replica catches up", settled)
        return done

    def _check_released(self, name: str, server: Server) -> None:
        self._site.expect(f"nothing is prepared on the {name}", lambda: not server.prepared())
        if server.kind == "postgresql":  # A standby lists no prepared branch, and can't lock rows.
            self._site.expect(f"no writer is open on the {name}", lambda: server.value(
                "SELECT pg_snapshot_xmin(s) = pg_snapshot_xmax(s) FROM pg_current_snapshot() s"))
        else:  # A row that stays locked causes a lock wait timeout.
            server.run(*(f"SELECT COUNT(*) FROM {table} FOR UPDATE"
                         for table in ("entries", "totals")))

    def _check_data(self) -> None:
        site, reports = self._site, self._reports
        stored = site.database.entries()
        assert reports.committed <= stored, f"{MISSING}: {reports.committed - stored}"
        assert not reports.aborted & stored, f"aborted, but present: {reports.aborted & stored}"
        torn = global_ones(stored) ^ site.ledger.database.entries()
        assert not torn, f"only one database has {torn}"
        expected = {row: sum(entry.endswith(row) for entry in stored) for row in HOT_ROWS}
        totals = dict(site.database.run("SELECT worker, n FROM totals"))
        assert totals == expected, f"the hot rows are {totals} instead of {expected}"
        different = site.replica_differences()
        assert not different, f"the replica differs in {different}"
