"""Write skew across the databases. Each of two transactions reads one database, and claims an entry
in the other if it saw none. Neither database sees a cycle, yet only one claim may commit."""
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, List

from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from entries import EntriesTest, execute, insert

RESOURCES = ("bank_pg", "bank_my")
READ = "SELECT v FROM entries"
SERIALIZABLE: Any = {"isolation": "serializable"}

Query = Callable[[str, str], Any]  # Returns the rows of a statement on a resource.
Claim = Callable[[Query], None]


def count_claims(test: EntriesTest, run: Callable[[Claim], Any]) -> int:
    """`run` is called in two threads, and calls its argument in a transaction with retries."""
    has_read = {resource: threading.Event() for resource in RESOURCES}

    def compete(read: str, written: str) -> None:
        def claim(query: Query) -> None:
            seen = list(query(read, READ))
            has_read[read].set()
            test.assertTrue(has_read[written].wait(HANG_TIMEOUT))
            if not seen:
                query(written, insert("claim"))

        try:
            run(claim)
        finally:
            has_read[read].set()

    EntriesTest.setUp(test)
    with ThreadPoolExecutor() as pool:
        list(pool.map(compete, RESOURCES, reversed(RESOURCES)))
    wait_until("no prepared branch is left", test.cluster.nothing_is_prepared)
    return len(execute(test.pg, READ) + execute(test.my, READ))


def on_connections(connections: Any) -> Callable[[str, str], List[Any]]:
    return lambda resource, sql: execute(connections[resource], sql)
