"""Counts the servers' instructions per commit with callgrind; tests/bench/access runs it.

Two clusters with mutual TLS, one without a policy and one with an enforced policy, take the same
load at the same time. Timers cost much under callgrind, so the idle rate is subtracted. Batching
still varies the totals by several percent, so the calls into access control are also counted."""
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
ACCESS = re.compile(r"assent::(access::|rpc::IdentityOf|\w+::(Owners::|OwnerChecks::(Ask|Answ)"
                    r"|CheckGrants|DropUngranted|RuleFor|WhyNotOpener|EntryPoint::IssueToken"
                    r"|PolicyKeeper::|PolicySync::))")


def in_access_control(dump: str) -> int:
    """The inclusive cost of the calls into access control from other functions."""
    total, caller, callee, is_call = 0, False, False, False
    for line in dump.splitlines():
        if is_call and callee and not caller:
            total += int((line.split() + ["0"])[1])
        key, _, name = line.partition("=")
        is_call = key == "calls"
        if key == "fn":
            caller = bool(ACCESS.match(name))
        elif key == "cfn":
            callee = bool(ACCESS.match(name))
    return total


def count(servers: List[testbed.Daemon], dumps: Path,
          work: Callable[[], object]) -> Tuple[List[Tuple[int, int]], float]:
    """The instructions of each server during `work` (all, and access control), and the seconds."""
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
    return [(int(re.findall(r"^totals: (\d+)", text, re.MULTILINE)[0]), in_access_control(text))
            for text in texts], seconds


def measure(beds: List[testbed.Testbed], dumps: Path) -> List[List[Dict[str, List[float]]]]:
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
        net = ([(total - rest * seconds / idle_seconds) / COMMITS for total, rest in zip(*pair)]
               for pair in zip(totals, idle))
        counts = [{server.name: next(net) for server in bed.servers} for bed in beds]
        rounds.append([{**one, "all servers": [sum(column) for column in zip(*one.values())]}
                       for one in counts])
    return rounds


def main(dumps: Path) -> None:
    services = {f"service.other{n}": {"write": [f"other_{n}"]} for n in range(100)}
    text = policy({**services, "service.shop": {"write": ["bank_pg", "bank_my"]},
                   "revoked": {"names": [f"old{n}" for n in range(10)],
                               "serials": [f"{n:x}" * 40 for n in range(1, 11)]}})
    launcher = [*testbed._LAUNCHER, "valgrind", "--tool=callgrind", "--fair-sched=yes",
                "--compress-strings=no", f"--callgrind-out-file={dumps}/%p"]
    with mock.patch.object(testbed, "_LAUNCHER", launcher), \
            testbed.Testbed() as without, testbed.Testbed(text) as enforced:
        rounds = measure([without, enforced], dumps)
    print("| Server | No policy | Enforced | Difference in each round | In access control |\n"
          "|:--|--:|--:|--:|--:|")
    for name in rounds[0][0]:
        medians = [f"{statistics.median(one[side][name][0] for one in rounds):,.0f}"
                   for side in (0, 1)]
        costs = ", ".join(f"{after[name][0] / before[name][0] - 1:.1%}"
                          for before, after in rounds)
        share = statistics.median(after[name][1] / after[name][0] for _, after in rounds)
        print(f"| {name} | {' | '.join(medians)} | {costs} | {share:.2%} |")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        main(Path(directory))
