"""The base of the tests in which one transaction calls a service with safeguards several times."""
import logging
import os
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Dict, Optional, Tuple, TypeVar
from unittest import mock

import assent
from assent_testkit.clients import blocking_client
from entries import EntriesTest

T = TypeVar("T")
Serve = Callable[[Dict[str, str]], Tuple[int, Optional[str]]]  # Returns the status and the receipt.


def call(tx: Any, serve: Serve, acknowledge: bool = True) -> int:
    """Returns the status."""
    with tx.call("POST", "http://service/") as one, assent.detached():
        status, receipt = serve(one.headers)
        one.finish(status, receipt)
    if acknowledge:
        assent.acknowledge(one)
    return status


def in_new_thread(work: Callable[[], T]) -> T:
    with assent.detached(), ThreadPoolExecutor(1) as thread:
        return thread.submit(work).result()


def outside_calls(work: Callable[..., T], *arguments: Any) -> T:
    """As a worker does that takes its jobs from a queue."""
    return in_new_thread(lambda: work(*arguments))


class ResumedTest(EntriesTest):
    """All its clients have safeguards."""

    def setUp(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, ASSENT_SAFEGUARDS="1"))
        super().setUp()
        self.client = self.enterContext(blocking_client(self.cluster))
        handler = logging.Handler(logging.ERROR)
        errors = self.enterContext(mock.patch.object(handler, "emit"))
        logging.getLogger("assent").addHandler(handler)
        self.addCleanup(logging.getLogger("assent").removeHandler, handler)
        self.addCleanup(errors.assert_not_called)
