"""The measurements of tests/bench/outbox."""
import argparse
import os
import random
import socket
import statistics
import subprocess
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, Callable, Dict, List, Sequence, Tuple

from address import HOST
from brokers import Kafka
from cluster import wait_until
from outbox_cluster import OutboxCluster
from outbox_databases import BOTH, MY, PG, Database, journal_sql, start_databases
from outbox_webhook import Request, Response, Webhook
from testbed import unique

_LOOP = str(Path(os.environ["ASSENT_BIN"]) / "assent-outbox-loop")
_KEYS, _PAYLOAD_BYTES = 1000, 200


def fill(database: Database, destination: str, count: int) -> None:
    """Much faster than assent_publish, with the same rows."""
    columns = ("created_ms, payload_bytes, destination, id, token, operation, action, headers, "
               "msg_key, payload")
    start = f"{int(1000 * time.time())}, {_PAYLOAD_BYTES}, '{destination}'"
    if database.resource == PG:
        rows = (f"gen_random_uuid(), 't', 'message', '', '', (n % {_KEYS})::text::bytea, "
                f"repeat('x', {_PAYLOAD_BYTES})::bytea FROM generate_series(1, {count}) n")
    else:
        rows = (f"UUID(), 't', 'message', '', '', seq % {_KEYS}, REPEAT('x', {_PAYLOAD_BYTES}) "
                f"FROM seq_1_to_{count}")
    insert = f"INSERT INTO {database.tables}outbox ({columns}) SELECT {start}, {rows}"
    tidy = ["VACUUM ANALYZE assent_messages.outbox"] if database.resource == PG else []
    database.server.run(insert, *tidy)


class Bench:
    def __init__(self, cleanup: ExitStack) -> None:
        self._arrived: Dict[bytes, float] = {}
        self._databases = start_databases(cleanup)
        kafka = cleanup.enter_context(Kafka())
        kafka.create_topic("events")
        self._timer = cleanup.enter_context(closing(Webhook(self._note_arrival)))
        self.bed = bed = OutboxCluster(self._databases, finish_grace_ms=2000)
        self._addresses = {"webhook": f"http://{self._start_sink(cleanup)}/",
                           "kafka": kafka.address}
        timer_secret = bed.write_secret("timer", self._timer.secret)
        for resource, database in self._databases.items():
            # The gate is a relay in Python, which would limit the rate.
            agent = bed.agents[resource]
            agent.tables = agent.tables.replace(str(database.gate.port), str(database.server.port))
            bed.add_webhook(resource, "webhook", url=self._addresses["webhook"])
            bed.add_webhook(resource, "timed", url=self._timer.url, secret_file=timer_secret)
            bed.add_table("destination", resource, name="kafka", kind="kafka",
                          brokers=[kafka.address], topic="events")
        cleanup.enter_context(bed)
        bed.install()
        self._client = bed.application()
        self._own = {name: cleanup.enter_context(closing(database.connect(database.server.port)))
                     for name, database in self._databases.items()}

    def _start_sink(self, cleanup: ExitStack) -> str:
        with socket.create_server((HOST, 0)) as free:
            port = free.getsockname()[1]
        sink = cleanup.enter_context(subprocess.Popen([_LOOP, "sink", str(port)]))
        cleanup.callback(sink.kill)
        return f"{HOST}:{port}"

    def _note_arrival(self, request: Request) -> Response:
        self._arrived.setdefault(request.body, time.monotonic())
        return 200, ""

    def _control(self, verb: str, resource: str, destination: str) -> None:
        self.bed.ctl("", "outbox", verb, resource, destination)

    def bare_rate(self, resource: str, kind: str, count: int) -> float:
        database = self._databases[resource]
        fill(database, "bare", count)
        return count / float(subprocess.check_output(
            [_LOOP, database.server.kind, str(database.server.port), kind, self._addresses[kind],
             self.bed.webhook.secret]))

    def relay_rate(self, resource: str, kind: str, count: int) -> float:
        database = self._databases[resource]
        self._control("pause", resource, kind)
        fill(database, kind, count)
        of_kind = f"FROM {database.tables}outbox WHERE destination = '{kind}'"
        last = database.server.value(f"SELECT MAX(seq) {of_kind}")

        def pending(cursor: Any) -> bool:
            cursor.execute(f"SELECT 1 {of_kind} AND seq = {last}")
            return bool(cursor.fetchall())

        began = time.monotonic()  # The command's own time counts against the relay.
        self._control("resume", resource, kind)
        while database.transact(pending):
            time.sleep(0.02)
        return count / (time.monotonic() - began)

    def _commit_locally(self, resource: str, sql: str) -> None:
        with self._own[resource].cursor() as cursor:
            cursor.execute(sql)
        self._own[resource].commit()

    def _commit_globally(self, resource: str, sql: str) -> None:
        with self._client.transaction(connections=self._own, wait_applied=False):
            for name, connection in self._own.items():
                with connection.cursor() as cursor:
                    cursor.execute(sql if name == resource else journal_sql(unique()))

    def latency_ms(self, resource: str, distributed: bool, samples: int = 60) -> float:
        """The p50 from the return of the commit, for one message at a time."""
        commit = self._commit_globally if distributed else self._commit_locally
        pauses, seconds = random.Random(1), []
        for _ in range(samples):
            time.sleep(pauses.uniform(0, 0.1))
            text = unique()
            commit(resource, self._databases[resource].publish_sql("timed", "k", text))
            committed = time.monotonic()
            seconds.append(wait_until("the message arrives",
                                      lambda: self._arrived.get(text.encode())) - committed)
        return 1000 * statistics.median(seconds)

    def memory_mib(self, resource: str) -> float:
        status = Path(f"/proc/{self.bed.agents[resource].pid}/status").read_text()
        return int(status.partition("VmRSS:")[2].split()[0]) / 1024

    def backlog(self, resource: str, count: int) -> Tuple[float, ...]:
        """Memory before and while the backlog is delivered, and another destination's p50."""
        before = self.memory_mib(resource)
        self._control("pause", resource, "webhook")
        fill(self._databases[resource], "webhook", count)
        self._control("resume", resource, "webhook")
        latency = self.latency_ms(resource, distributed=False, samples=100)
        during = self.memory_mib(resource)
        self._control("pause", resource, "webhook")
        return before, during, latency, count - self._databases[resource].count("outbox")


def print_table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    for cells in (header, ["---"] * len(header), *rows):
        print(f"| {' | '.join(cells)} |")
    print(flush=True)


def compare_rates(bench: Bench, resource: str, kind: str, count: int, rounds: int) -> List[str]:
    loops: List[Callable[[str, str, int], float]] = [bench.bare_rate, bench.relay_rate]
    bare, relay = zip(*[[loop(resource, kind, count) for loop in loops]
                        for _ in range(rounds + 1)][1:])  # The first round warms up.
    ratio = statistics.median(one / other for one, other in zip(relay, bare))
    return [f"{statistics.median(bare):.0f}", f"{statistics.median(relay):.0f}", f"{ratio:.2f}"]


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/bench/outbox")
    parser.add_argument("--messages", type=int, default=30_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--backlog", type=int, default=1_000_000)
    options = parser.parse_args()
    names = {PG: "PostgreSQL", MY: "MariaDB"}
    with ExitStack() as cleanup:
        bench = Bench(cleanup)
        print_table(["Database", "Destination", "Bare loop, per second", "Relay", "Ratio"], [
            [names[resource], kind,
             *compare_rates(bench, resource, kind, options.messages, options.rounds)]
            for resource in BOTH for kind in ("webhook", "kafka")])
        print_table(["Database", "Local commit, p50 ms", "Distributed commit, p50 ms"], [
            [names[resource], *(f"{bench.latency_ms(resource, one):.0f}" for one in (False, True))]
            for resource in BOTH])
        print_table(["Database", "Agent's MiB before", "During the backlog",
                     "Other destination, p50 ms", "Delivered meanwhile"], [
            [names[resource], *(f"{one:.0f}" for one in bench.backlog(resource, options.backlog))]
            for resource in BOTH])


if __name__ == "__main__":
    main()
