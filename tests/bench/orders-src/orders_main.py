"""The benchmark of real use. tests/bench/orders runs it."""
import os
import signal
import sys
import threading
from contextlib import ExitStack
from typing import Any, List

import orders_checks as checks
import orders_report as report
from orders_cluster import OrdersCluster
from orders_databases import Databases
from orders_measurement import Bench
from orders_options import Case, Options, parse_options
from orders_services import SYSTEMS, Services

_FIRST_WARM_UP_SECONDS = 1


def _progress(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def _run_rounds(bench: Bench, systems: List[Services], options: Options) -> report.Results:
    results: report.Results = {case: {name: [] for name in SYSTEMS} for case in options.cases()}
    for number in range(options.rounds):
        _progress(f"Round {number + 1} of {options.rounds} ...")
        for position, case in enumerate(results):
            for services in reversed(systems) if (number + position) % 2 else systems:
                results[case][services.system].append(
                    bench.measure(services, case, options.seconds))
    return results


def _measure(options: Options) -> report.Results:
    largest = Case(max(options.services), False, max(options.concurrency))
    with ExitStack() as cleanup:
        _progress("Starting the servers ...")
        databases = Databases(cleanup)
        cluster = OrdersCluster(databases)
        cleanup.enter_context(cluster)
        systems = [Services(cleanup, cluster, databases, system, largest.services, largest.callers)
                   for system in SYSTEMS]
        checks.check_durability(databases)
        checks.check_database_users(databases, largest.services)
        checks.check_cluster(cluster)
        bench = Bench(databases, cluster)
        os.sync()  # The new data directories would otherwise be written during a measurement.
        for services in systems:
            bench.run(services, largest, _FIRST_WARM_UP_SECONDS)
        results = _run_rounds(bench, systems, options)
        if logs := "".join(services.logs() for services in systems):
            _progress(logs)
    return results


def _run(options: Options) -> None:
    file_system = checks.check_disk()
    round_trip_ms = checks.check_delay(options.delay_ms)
    load_average = os.getloadavg()[0]
    results = _measure(options)
    orders = sum(one.orders for systems in results.values() for rounds in systems.values()
                 for one in rounds)
    print(f"orders: {orders} measured; the books are exact, and nothing is prepared.\n"
          f"Rounds: {options.rounds} of {options.seconds:g} s. File system: {file_system}. "
          f"TCP round trip: {round_trip_ms:.2f} ms. Load average before: {load_average:.2f}.",
          report.figures(results), report.ratios(results),
          *([report.cpu_times(results)] if options.cpu else []), sep="\n\n", flush=True)
    if options.json:
        options.json.write_text(report.as_json(results, {
            "seconds": options.seconds, "delay_ms": options.delay_ms, "file_system": file_system,
            "round_trip_ms": round_trip_ms, "load_average": load_average}))


def main() -> None:
    interrupted = threading.Event()

    def interrupt(*_: Any) -> None:
        if not interrupted.is_set():  # A second signal must not end the cleanup.
            interrupted.set()
            raise KeyboardInterrupt

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    try:
        _run(parse_options())
    except (AssertionError, KeyboardInterrupt) as error:
        # Ctrl-C also reaches the servers, and the cleanup then reports that they have died.
        sys.exit(f"orders: {'interrupted' if interrupted.is_set() else error}")


if __name__ == "__main__":
    main()
