"""Counts the servers' instructions per commit with callgrind; tests/bench/access runs it.

Two clusters with mutual TLS alternate, one without a policy and one with an enforced policy."""
import re
import statistics
import subprocess
import tempfile
from pathlib import Path
from typing import Dict, List
from unittest import mock

import testbed
from policies import policy
from test_libassent import run_libassent

COMMITS = 1000  # As in LoadTest.
ROUNDS = 3


def count(bed: testbed.Testbed, dumps: Path) -> Dict[str, float]:
    """Instructions per commit, by server."""
    pids = {server.name: str(server._process.pid) for server in bed.servers if server._process}
    subprocess.run(["callgrind_control", "--zero", *pids.values()], check=True, capture_output=True)
    run_libassent(bed, "LoadTest")
    subprocess.run(["callgrind_control", "--dump", *pids.values()], check=True, capture_output=True)
    counts = {}
    for name, pid in pids.items():
        dump = max(dumps.glob(f"{pid}.*")).read_text()
        counts[name] = int(re.findall(r"^totals: (\d+)", dump, re.MULTILINE)[0]) / COMMITS
    return {**counts, "all servers": sum(counts.values())}


def main(dumps: Path) -> None:
    services = {f"service.other{n}": {"write": [f"other_{n}"]} for n in range(100)}
    text = policy({**services, "service.shop": {"write": ["bank_pg", "bank_my"]},
                   "revoked": {"names": [f"old{n}" for n in range(10)],
                               "serials": [f"{n:x}" * 40 for n in range(1, 11)]}})
    launcher = [*testbed._LAUNCHER, "valgrind", "--tool=callgrind", "--fair-sched=yes",
                f"--callgrind-out-file={dumps}/%p"]
    with mock.patch.object(testbed, "_LAUNCHER", launcher), \
            testbed.Testbed() as without, testbed.Testbed(text) as enforced:
        # The first round warms up the sessions.
        rounds: List[List[Dict[str, float]]] = [
            [count(bed, dumps) for bed in (without, enforced)] for _ in range(ROUNDS + 1)][1:]
    print("| Server | No policy | Enforced | Cost in each round |\n|:--|--:|--:|--:|")
    for name in rounds[0][0]:
        medians = [f"{statistics.median(one[side][name] for one in rounds):,.0f}"
                   for side in (0, 1)]
        costs = ", ".join(f"{after[name] / before[name] - 1:.1%}" for before, after in rounds)
        print(f"| {name} | {' | '.join(medians)} | {costs} |")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        main(Path(directory))
