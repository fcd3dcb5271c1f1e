"""The transfers of tests/bench in Python, with psycopg2, PyMySQL and one thread for each worker.

    bench_runner.py PORT MODE COORDINATORS \\
        RESOURCE=AGENT=postgresql://... RESOURCE=AGENT=mariadb://...

It serves the HTTP protocol of TransferRunner.java. MODES lists the modes."""
import sys
import time
import traceback
import uuid
from abc import ABC, abstractmethod
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, Callable, Dict, List, Tuple
from urllib.parse import parse_qsl, urlsplit

import psycopg2
import pymysql

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "clients/python"))

import assent  # noqa: E402
from assent._transport.coordinators import is_transient  # noqa: E402
from assent._transport.io import finish  # noqa: E402
from assent.v1 import common_pb2  # noqa: E402
from assent.v1 import transaction_service_pb2 as api  # noqa: E402

IDS_PER_WORKER = 1 << 32  # As kIdsPerWorker in tests/bench/crew.h.
UPDATE = "UPDATE accounts SET balance = balance + %s WHERE id = %s"
INSERT = "INSERT INTO transfers(id, account, amount) VALUES (%s, %s, %s)"

# The statements of one transfer with their parameters, by resource.
Work = Dict[str, List[Tuple[str, Tuple[int, ...]]]]


class Ledger:
    """One database."""

    def __init__(self, argument: str) -> None:
        self.resource, self.agent, self._url = argument.split("=", 2)
        self.mariadb = self._url.startswith("mariadb:")

    def connect(self) -> Any:
        if self.mariadb:
            url = urlsplit(self._url)
            return pymysql.connect(host=url.hostname, port=url.port or 3306, user=url.username,
                                   database=url.path[1:], autocommit=True)
        connection = psycopg2.connect(self._url)
        connection.autocommit = True
        return connection


class Worker(ABC):
    def __init__(self, client: assent.Client, ledgers: List[Ledger]) -> None:
        self.client = client
        self.opened = ExitStack()

    @abstractmethod
    def transfer(self, work: Work) -> None: ...


class Execute(Worker):
    """One call to an agent for each statement."""

    def transfer(self, work: Work) -> None:
        with self.client.transaction() as tx:
            for resource, statements in work.items():
                for sql, parameters in statements:
                    tx.execute(resource, sql, parameters)


class Batch(Worker):
    """The whole transaction in one call."""

    def transfer(self, work: Work) -> None:
        self.client.batch([(resource, *statement) for resource, statements in work.items()
                           for statement in statements])


class Connected(Worker):
    def __init__(self, client: assent.Client, ledgers: List[Ledger]) -> None:
        super().__init__(client, ledgers)
        *self.postgresql, self.mariadb = [ledger.resource for ledger in ledgers]
        self.connections = {ledger.resource: self.opened.enter_context(closing(ledger.connect()))
                            for ledger in ledgers}
        self.cursors = {name: one.cursor() for name, one in self.connections.items()}
        self._prefix, self._count = uuid.uuid4().hex, 0

    def write(self, resource: str, work: Work) -> None:
        for sql, parameters in work[resource]:
            self.cursors[resource].execute(sql, parameters)

    def new_xids(self) -> Dict[str, str]:
        """SQL literals that no agent takes for its own."""
        self._count += 1
        return {name: f"'{self._prefix}-{self._count}-{name}'" for name in self.cursors}


class Own(Connected):
    """Assent on the application's connections."""

    def transfer(self, work: Work) -> None:
        with self.client.transaction(connections=self.connections):
            for resource in work:
                self.write(resource, work)


class Xa(Connected):
    """Sequential XA without a coordinator or a log."""

    def transfer(self, work: Work) -> None:
        xids, mariadb = self.new_xids(), self.cursors[self.mariadb]
        for name, cursor in self.cursors.items():
            cursor.execute(f"XA START {xids[name]}" if cursor is mariadb else "BEGIN")
            self.write(name, work)
        for name in self.postgresql:
            self.cursors[name].execute(f"PREPARE TRANSACTION {xids[name]}")
        mariadb.execute(f"XA END {xids[self.mariadb]}")
        mariadb.execute(f"XA PREPARE {xids[self.mariadb]}")
        for name in self.postgresql:
            self.cursors[name].execute(f"COMMIT PREPARED {xids[name]}")
        mariadb.execute(f"XA COMMIT {xids[self.mariadb]}")


class Bare(Connected):
    """The ceiling of Own: its SQL and concurrency, and a coordinator call that logs nothing."""

    def __init__(self, client: assent.Client, ledgers: List[Ledger]) -> None:
        super().__init__(client, ledgers)
        self._threads = self.opened.enter_context(ThreadPoolExecutor(len(ledgers)))
        request = api.BeginRequest()
        for name, one in self.connections.items():
            session = one.thread_id() if name == self.mariadb else one.info.backend_pid
            request.branches.add(resource=name, app_held=common_pb2.AppHeld(
                connection_id=str(session), finisher=common_pb2.FINISHER_APP, mark=self._prefix,
                tells=True))
        begun = self._call("Begin", request)
        self._call("Rollback", api.RollbackRequest(gtrid=begun.gtrid, token=begun.token))
        self._steps = {one.resource: self._templates(one.statements) for one in begun.branches}
        for one in begun.branches:
            self.cursors[one.resource].execute(one.statements.mark)

    def _call(self, verb: str, request: Any) -> Any:
        return finish(self.client._shared.coordinators.call(verb, request, time.monotonic() + 60,
                                                            is_transient))

    @staticmethod
    def _templates(sql: common_pb2.BranchStatements) -> List[str]:
        """Begin, prepare and commit, with {0} for the xid."""
        if sql.prepare_tells:
            steps = [f"{sql.begin[0]}; SET LOCAL assent.enlisted = 'on'",
                     "SELECT set_config('assent.told', concat('0:', told), false), t.* FROM "
                     f"({sql.prepare[0]}) t(told); {sql.prepare[1]}; SHOW assent.told", sql.commit]
        else:
            steps = [sql.begin[0], sql.prepare[0],
                     f"BEGIN NOT ATOMIC {sql.check_primary}; {sql.commit}; END"]
        return [step.replace(sql.commit.split(" ", 2)[2], "{0}") for step in steps]

    def _everywhere(self, step: int, xids: Dict[str, str]) -> None:
        texts = {name: steps[step].format(xids[name]) for name, steps in self._steps.items()}
        mariadb = self.connections[self.mariadb]
        mariadb._execute_command(3, texts[self.mariadb])  # COM_QUERY
        first, *others = self.postgresql
        jobs = [self._threads.submit(self.cursors[name].execute, texts[name]) for name in others]
        self.cursors[first].execute(texts[first])
        mariadb._read_query_result()
        for job in jobs:
            job.result()

    def transfer(self, work: Work) -> None:
        xids = self.new_xids()
        for name, cursor in self.cursors.items():
            cursor.execute(self._steps[name][0].format(xids[name]))
            self.write(name, work)
        self._everywhere(1, xids)
        self._call("ReportFinished", api.ReportFinishedRequest())
        self._everywhere(2, xids)


MODES: Dict[str, Callable[[assent.Client, List[Ledger]], Worker]] = {
    "xa": Xa, "bare": Bare, "own": Own, "execute": Execute, "batch": Batch}


class Crew:
    """The workers of one measurement after another."""

    def __init__(self, mode: str, coordinators: str, *ledgers: str) -> None:
        self._make = MODES[mode]
        self._ledgers = [Ledger(argument) for argument in ledgers]
        self._client = assent.Client(coordinators,
                                     agents={one.resource: one.agent for one in self._ledgers})
        self._workers: List[Worker] = []

    def open(self, workers: int) -> str:
        self._workers = [self._make(self._client, self._ledgers) for _ in range(workers)]
        return ""

    def work(self, warmup_ms: int, length_ms: int) -> str:
        start = time.monotonic() + warmup_ms / 1000
        try:
            with ThreadPoolExecutor(len(self._workers)) as threads:
                return "".join(threads.map(
                    lambda account: self._transfer_until(account, start, start + length_ms / 1000),
                    range(len(self._workers))))
        finally:
            while self._workers:
                self._workers.pop().opened.close()

    def _transfer_until(self, account: int, measure_from: float, end: float) -> str:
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
            self._workers[account].transfer(work)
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
    if len(sys.argv) < 6 or sys.argv[2] not in MODES:
        sys.exit(__doc__)
    Handler.crew = Crew(*sys.argv[2:])
    HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
