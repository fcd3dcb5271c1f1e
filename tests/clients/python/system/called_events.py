"""Code shared by the services of test_called_services.py."""
import os
from contextvars import ContextVar

import assent
from assent._transaction import activity
from assent_testkit.timeouts import HANG_TIMEOUT

activity.CLOSING_WAIT = HANG_TIMEOUT
request_id: ContextVar[str] = ContextVar("request_id", default="none")


def note(event: str) -> None:
    assert assent.current() is None
    with open(os.environ["EVENTS"], "a") as events:
        print(request_id.get(), event, file=events)
