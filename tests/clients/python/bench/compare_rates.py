"""Prints the median rates of interleaved rounds, with one caller. See ../benchmark."""
import argparse
import itertools
import os
import statistics
import time
from contextlib import closing
from typing import Dict, List

import alchemy_comparisons
import django_comparisons
from assent_testkit.cluster import shared
from comparison import Comparison, Variant
from entries import execute

# In transactions. Short rounds expose all variants to the same disturbances.
WARM_UP, ROUND = 20, 5
ROW = "{:<26}{:<12}{:<10}{:>9}{:>10}{:>7}{:>11}"


def create_tables() -> None:
    for connection, durability, wanted in (
            (shared().connect_postgresql(), "SELECT current_setting('fsync') || ' ' || "
                                            "current_setting('synchronous_commit')", "on on"),
            (shared().connect_mariadb(), "SELECT @@innodb_flush_log_at_trx_commit", 1)):
        with closing(connection):
            if execute(connection, durability) != [wanted]:
                raise SystemExit(f"commits are not durable: {durability} is not {wanted!r}")
            execute(connection, "CREATE TABLE counters (id int PRIMARY KEY, n int NOT NULL)")
            execute(connection, "INSERT INTO counters VALUES (1, 0)")
            connection.commit()


def rate(variant: Variant) -> float:
    start = time.perf_counter()
    variant(ROUND)
    return ROUND / (time.perf_counter() - start)


def measure(row: Comparison, seconds: float) -> str:
    variants = filter(None, (row.plain, row.assent, row.bare))
    rates: Dict[Variant, List[float]] = {variant: [] for variant in variants}
    for variant in rates:
        variant(WARM_UP)
    end = time.monotonic() + seconds
    while True:
        for variant in itertools.chain.from_iterable(itertools.permutations(rates)):
            rates[variant].append(rate(variant))
        if time.monotonic() > end:
            break
    plain, assent, *bare = [statistics.median(found) for found in rates.values()]
    return ROW.format(row.framework, row.database, row.workload, round(plain), round(assent),
                      f"{assent / plain:.2f}", f"{bare[0] / plain:.2f}" if bare else "")


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--seconds", type=float, default=2.5, help="the duration of each row")
    parser.add_argument("--only", default="", help="part of a framework's name in the table")
    options = parser.parse_args()
    # The servers inherit this. Otherwise a variant's rate depends on whether its session happens to
    # run on the caller's core. With one caller, they never need to run at the same time.
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    create_tables()
    print(ROW.format("framework", "database", "workload", "plain/s", "Assent/s", "ratio",
                     "bare XA"))
    for row in itertools.chain(django_comparisons.generate(), alchemy_comparisons.generate()):
        if options.only in row.framework:
            print(measure(row, options.seconds), flush=True)


if __name__ == "__main__":
    main()
