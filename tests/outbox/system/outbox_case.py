"""Steps and assertions that the scenarios share."""
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Any, Callable, Iterator, List, Optional

from assent_testkit.outbox.cluster import OutboxCluster
from assent_testkit.outbox.databases import BOTH, MY, PG, journal_sql, shared_databases
from assent_testkit.outbox.receivers import Arrival, note
from assent_testkit.testbed import unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until


def other(resource: str) -> str:
    return MY if resource == PG else PG


class OutboxCase(unittest.TestCase):
    """Each test starts `bed`, unless its class does."""

    bed: OutboxCluster

    def start(self, bed: OutboxCluster) -> OutboxCluster:
        self.bed = self.enterContext(bed)
        return bed

    def tearDown(self) -> None:
        self.assertEqual(self.bed.problems(), [])

    def connect(self, resource: str, port: int = 0) -> Any:
        return self.enterContext(closing(self.bed.databases[resource].connect(port)))

    def publish_sql(self, resource: str, key: Optional[str], entry: str) -> str:
        """For a transaction on both databases."""
        return self.bed.databases[resource].publish_sql("events", key, note(entry, BOTH))

    def publish(self, resource: str, key: Optional[str], destination: str = "events",
                headers: Optional[str] = None, **more: Any) -> str:
        """Commits a local transaction, and returns its entry."""
        database, entry = self.bed.databases[resource], unique()
        with closing(database.connect()) as connection, connection.cursor() as cursor:
            cursor.execute(
                database.publish_sql(destination, key, note(entry, [resource], **more), headers))
            cursor.execute(journal_sql(entry))
            connection.commit()
        return entry

    def arrival(self, entry: str) -> Arrival:
        """Waits for the first delivery."""
        arrivals: List[Arrival] = wait_until(f"{entry} arrives",
                                             lambda: self.bed.consumer.of(entry))
        return arrivals[0]

    def first_deliveries(self, key: str) -> List[str]:
        return list(dict.fromkeys(one.entry for one in self.bed.consumer.arrivals
                                  if one.key == key))

    def wait_until_drained(self, resource: str) -> None:
        """Nothing can arrive from this database afterwards."""
        database = self.bed.databases[resource]
        wait_until(f"{resource} has no branch, message or seal", lambda: not (
            database.server.prepared() or database.count("outbox") or database.count("seals")))

    @contextmanager
    def half_committed(self, lagging: str, entry: str,
                       transaction: Callable[[], object]) -> Iterator[None]:
        """Runs the transaction. During the block, only the other database shows its entry."""
        databases = self.bed.databases
        with ThreadPoolExecutor() as pool, databases[lagging].gate.closed():
            done = pool.submit(transaction)

            def shown() -> bool:
                if done.done():
                    done.result()
                return databases[other(lagging)].shows(entry)

            wait_until(f"{other(lagging)} has committed", shown)
            yield
            self.assertFalse(databases[lagging].shows(entry))
        done.result(HANG_TIMEOUT)

    def assert_not_early(self, resource: str, transaction: Callable[[str, str], object]) -> None:
        """transaction(key, entry) publishes in `resource`, and writes to both databases."""
        key, entry = unique(), unique()
        with self.half_committed(other(resource), entry, lambda: transaction(key, entry)):
            later = self.publish(resource, key)
            self.arrival(self.publish(resource, unique()))
            wait_until("the relay has held the message for a while", lambda: (
                self.first_deliveries(key) or any(
                    one["key"] == key and one["failures"] for one in self.bed.blocked(resource))))
            self.assertEqual(self.first_deliveries(key), [])
        self.arrival(later)
        self.assertEqual(self.first_deliveries(key), [entry, later])
        self.wait_until_drained(resource)


class SharedClusterCase(OutboxCase):
    """The tests of a class share a cluster with outboxes."""

    @classmethod
    def configure(cls, bed: OutboxCluster) -> None:
        bed.add_defaults()

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = OutboxCluster(shared_databases())
        cls.configure(cls.bed)
        cls.enterClassContext(cls.bed)
        cls.bed.install()
