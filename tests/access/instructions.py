"""Counts the servers' instructions per commit with callgrind; tests/bench/access runs it.

Two clusters with mutual TLS, one without a policy and one with an enforced policy, take the same
load at the same time. Timers cost much under callgrind, so the idle rate is subtracted."""
import re
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Dict, List, Tuple
from unittest import mock

import testbed
from policies import policy
from test_libassent import run_libassent

COMMITS = 250  # As in LoadTest.
ROUNDS = 3


def count(servers: List[testbed.Daemon], dumps: Path,
          work: Callable[[], object]) -> Tuple[List[int], float]:
    """The instructions of each server during `work`, and the seconds."""
    pids = [server._process.pid for server in servers if server._process]

    def control(command: str) -> float:
        with ThreadPoolExecutor(len(pids)) as pool:
            list(pool.map(lambda pid: subprocess.run(["vgdb", f"--pid={pid}", command], check=True,
                                                     capture_output=True), pids))
        return time.monotonic()

    start = control("zero")
    work()
    seconds = control("dump") - start
    texts = [max(dumps.glob(f"{pid}.*")).read_text() for pid in pids]
    return [int(re.findall(r"^totals: (\d+)", text, re.MULTILINE)[0]) for text in texts], seconds


def measure(beds: List[testbed.Testbed], dumps: Path) -> List[List[Dict[str, float]]]:
    """Instructions per commit, by round, cluster and server."""
    def load() -> None:
        with ThreadPoolExecutor(len(beds)) as pool:
            list(pool.map(lambda bed: run_libassent(bed, "LoadTest"), beds))

    servers = [server for bed in beds for server in bed.servers]
    for bed in beds:  # Warms up the sessions, and issues the certificates one at a time.
        run_libassent(bed, "LoadTest")
    loaded = [count(servers, dumps, load) for _ in range(ROUNDS)]
    idle, idle_seconds = count(servers, dumps, lambda: time.sleep(20))
    rounds = []
    for totals, seconds in loaded:
        net = ((total - rest * seconds / idle_seconds) / COMMITS
               for total, rest in zip(totals, idle))
        counts = [{server.name: next(net) for server in bed.servers} for bed in beds]
        rounds.append([{**one, "all servers": sum(one.values())} for one in counts])
    return rounds


def main(dumps: Path) -> None:
    services = {f"service.other{n}": {"write": [f"other_{n}"]} for n in range(100)}
    text = policy({**services, "service.shop": {"write": ["bank_pg", "bank_my"]},
                   "revoked": {"names": [f"old{n}" for n in range(10)],
                               "serials": [f"{n:x}" * 40 for n in range(1, 11)]}})
    launcher = [*testbed._LAUNCHER, "valgrind", "--tool=callgrind", "--fair-sched=yes",
                f"--callgrind-out-file={dumps}/%p"]
    with mock.patch.object(testbed, "_LAUNCHER", launcher), \
            testbed.Testbed() as without, testbed.Testbed(text) as enforced:
        rounds = measure([without, enforced], dumps)
    print("| Server | No policy | Enforced | Cost in each round |\n|:--|--:|--:|--:|")
    for name in rounds[0][0]:
        medians = [f"{statistics.median(one[side][name] for one in rounds):,.0f}"
                   for side in (0, 1)]
        costs = ", ".join(f"{after[name] / before[name] - 1:.1%}" for before, after in rounds)
        print(f"| {name} | {' | '.join(medians)} | {costs} |")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        main(Path(directory))
