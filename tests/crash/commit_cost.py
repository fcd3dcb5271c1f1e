"""Prints the rates of the ways to commit on one MariaDB server. Run tests/bench/local-commit."""
import itertools
import json
import statistics
import time
import uuid
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

import MySQLdb
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.ports import HOST

ROUNDS, SECONDS, CALLERS = 5, 1.0, (1, 8)
TEMPLATES = json.loads(
    (Path(__file__).parents[1] / "clients/vectors/local_commit.json").read_text())
WAYS = {
    "plain": ("BEGIN", "COMMIT"),
    "one phase": ("XA START {xid}",
                  "BEGIN NOT ATOMIC XA END {xid}; XA COMMIT {xid} ONE PHASE; END"),
    "local": ("XA START {xid}", "BEGIN NOT ATOMIC {end}; {commit}; END".format(**TEMPLATES))}
WORK = {"read": "SELECT n FROM totals WHERE worker = '{caller}'",
        "update": "UPDATE totals SET n = n + 1 WHERE worker = '{caller}'"}


def rate(port: int, way: str, work: str, caller: int) -> float:
    begin, end = WAYS[way]
    with closing(MySQLdb.connect(host=HOST, port=port, user="ordinary", db="bank")) as connection:
        cursor, count, start = connection.cursor(), 0, time.monotonic()
        while (elapsed := time.monotonic() - start) < SECONDS:
            name = uuid.uuid4().hex
            xid = f"'{name}','bank',1095978572"
            for sql in (begin, WORK[work], end):
                cursor.execute(sql.format(xid=xid, name=name, caller=caller))
            count += 1
        return count / elapsed


def main() -> None:
    with ExitStack() as cleanup, ProcessPoolExecutor(max(CALLERS)) as pool:
        server = Mariadb(cleanup)
        server.run("CREATE TABLE assent_names (name CHAR(32) PRIMARY KEY, gid VARCHAR(200))",
                   *(f"INSERT INTO totals VALUES ('{one}', 0)" for one in range(max(CALLERS))))

        def total(way: str, work: str, callers: int) -> float:
            running = [pool.submit(rate, server.port, way, work, one) for one in range(callers)]
            return sum(one.result() for one in running)

        print("work | callers | plain, per second | one phase | local")
        for work, callers in itertools.product(WORK, CALLERS):
            rounds = [{way: total(way, work, callers) for way in WAYS} for _ in range(ROUNDS)]
            ratios = [statistics.median(one[way] / one["plain"] for one in rounds)
                      for way in ("one phase", "local")]
            print(work, callers, round(statistics.median(one["plain"] for one in rounds)),
                  *(f"{ratio:.2f}" for ratio in ratios), sep=" | ", flush=True)


if __name__ == "__main__":
    main()
