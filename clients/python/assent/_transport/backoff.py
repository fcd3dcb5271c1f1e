"""Backoff between retries."""
import random
import time


class Backoff:
    """Doubles from 10 ms to `most` seconds, with jitter, so that clients do not all retry at
    once."""

    def __init__(self, most: float = 0.5) -> None:
        self._most = most
        self._next = 0.01

    def next(self, at_least: float = 0) -> float:
        delay = self._next * random.uniform(0.5, 1)
        self._next = min(2 * self._next, self._most)
        return max(delay, at_least)


def left(until: float) -> float:
    """Seconds until that moment of the monotonic clock, never negative."""
    return max(until - time.monotonic(), 0)
