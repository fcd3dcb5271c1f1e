"""The transfers of tests/bench in Python, with one thread for each worker.

    bench_runner.py FOLDER PORT MODE COORDINATORS RESOURCE=AGENT=URL...

The last URL is that of MariaDB or MySQL. It serves the HTTP protocol of
tests/bench/transfer-src/runner.h. MODES lists the modes."""
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, wait
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Callable, Dict, List, Tuple
from urllib.parse import parse_qsl, urlsplit

from bench_django import DjangoMode
from bench_plain import Batch, Execute, Own, PlainMode, Xa
from bench_work import INSERT, UPDATE, Ledger, Mode, Work, Worker

IDS_PER_WORKER = 1 << 32  # As kIdsPerWorker in tests/bench/transfer-src/crew.h.

MODES: Dict[str, Callable[[str, List[Ledger]], Mode]] = {
    "xa": partial(PlainMode, Xa),
    "own": partial(PlainMode, Own),
    "execute": partial(PlainMode, Execute),
    "batch": partial(PlainMode, Batch),
    "assent": partial(DjangoMode, ""),
    "join-mariadb": partial(DjangoMode, "mariadb"),
    "join-postgresql": partial(DjangoMode, "postgresql"),
}


class Crew:
    """The workers of one measurement after another."""

    def __init__(self, mode: str, coordinators: str, *ledgers: str) -> None:
        self._ledgers = [Ledger(argument) for argument in ledgers]
        self._mode = MODES[mode](coordinators, self._ledgers)
        # Each worker keeps its thread, because Django's connections belong to one.
        self._workers: List[Tuple[ThreadPoolExecutor, Worker]] = []

    def open(self, workers: int) -> str:
        self._close()
        for _ in range(workers):
            thread = ThreadPoolExecutor(1)
            self._workers.append((thread, thread.submit(self._mode.open_worker).result()))
        return ""

    def work(self, warmup_ms: int, length_ms: int) -> str:
        start = time.monotonic() + warmup_ms / 1000
        jobs = [thread.submit(self._transfer_until, worker, account, start,
                              start + length_ms / 1000)
                for account, (thread, worker) in enumerate(self._workers)]
        wait(jobs)
        self._close()
        return "".join(job.result() for job in jobs)

    def _close(self) -> None:
        self._mode.settle()
        while self._workers:
            thread, worker = self._workers.pop()
            with thread:
                thread.submit(worker.opened.close).result()

    def _transfer_until(self, worker: Worker, account: int, measure_from: float, end: float) -> str:
        committed = to_mariadb = 0
        times_us = []
        while (begun := time.monotonic()) < end:
            number = account * IDS_PER_WORKER + committed
            amount = -1 if number % 2 else 1
            work: Work = {}
            for ledger in self._ledgers:
                change = amount * (len(self._ledgers) - 1) if ledger.mariadb else -amount
                work[ledger.resource] = [(UPDATE, (change, account)),
                                         (INSERT, (number, account, change))]
            worker.transfer(work)
            committed += 1
            to_mariadb += amount
            if measure_from <= (now := time.monotonic()) < end:
                times_us.append(int(1e6 * (now - begun)))
        return " ".join(map(str, [committed, to_mariadb, *times_us])) + "\n"


class Handler(BaseHTTPRequestHandler):
    crew: Crew

    def do_GET(self) -> None:
        self._answer(200, "")

    def do_POST(self) -> None:
        url = urlsplit(self.path)
        calls: Dict[str, Callable[..., str]] = {"/open": self.crew.open, "/work": self.crew.work}
        try:
            numbers = {name: int(value) for name, value in parse_qsl(url.query)}
            self._answer(200, calls[url.path](**numbers))
        except Exception:
            self._answer(500, traceback.format_exc())

    def _answer(self, status: int, text: str) -> None:
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    if len(sys.argv) < 7 or sys.argv[3] not in MODES:
        sys.exit(__doc__)
    Handler.crew = Crew(*sys.argv[3:])
    HTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
