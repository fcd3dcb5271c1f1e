"""Waits for observable state."""
import time
from typing import Callable, Optional, TypeVar

from assent_testkit.timeouts import HANG_TIMEOUT

T = TypeVar("T")


def wait_until(what: str, look: Callable[[], Optional[T]], seconds: float = HANG_TIMEOUT) -> T:
    """Returns the first true result of `look`."""
    give_up_at = time.monotonic() + seconds
    while True:
        found = look()
        if found:
            return found
        if time.monotonic() > give_up_at:
            raise AssertionError(f"not within {seconds:g} s: {what}")
        time.sleep(0.05)
