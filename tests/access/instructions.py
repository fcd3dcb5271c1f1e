"""Counts the instructions of access control per commit with callgrind; tests/bench/access runs it.

The counts include periodic work. An idle rate can't be subtracted: under callgrind, the timers
alone can saturate the processors."""
import re
import statistics
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Dict
from unittest import mock

from assent_testkit import processes, testbed
from assent_testkit.policies import policy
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


def measure_round(bed: testbed.Testbed, dumps: Path) -> Dict[str, float]:
    """The instructions of access control per commit, by server."""
    pids = {server.name: server.pid for server in bed.servers}

    def control(command: str) -> None:
        with ThreadPoolExecutor(len(pids)) as pool:
            list(pool.map(lambda pid: subprocess.run(["vgdb", f"--pid={pid}", command], check=True,
                                                     capture_output=True), pids.values()))

    control("zero")
    run_libassent(bed, "LoadTest")
    control("dump")
    counts = {name: in_access_control(max(dumps.glob(f"{pid}.*")).read_text()) / COMMITS
              for name, pid in pids.items()}
    if not all(counts.values()):
        raise SystemExit(f"a server called no function that ACCESS matches: {counts}; update it")
    return counts


def main(dumps: Path) -> None:
    services = {f"service.other{n}": {"write": [f"other_{n}"]} for n in range(100)}
    text = policy({**services, "service.shop": {"write": ["bank_pg", "bank_my"]},
                   "revoked": {"names": [f"old{n}" for n in range(10)],
                               "serials": [f"{n:x}" * 40 for n in range(1, 11)]}})
    launcher = [*processes.LAUNCHER, "valgrind", "--tool=callgrind", "--fair-sched=yes",
                "--compress-strings=no", f"--callgrind-out-file={dumps}/%p"]
    with mock.patch.object(processes, "LAUNCHER", launcher), testbed.Testbed(text) as bed:
        run_libassent(bed, "LoadTest")  # Warms up the sessions.
        rounds = [measure_round(bed, dumps) for _ in range(ROUNDS)]
    print("| Server | Median | Minimum | Maximum |\n|:--|--:|--:|--:|")
    for name in rounds[0]:
        counts = [one[name] for one in rounds]
        print(f"| {name} | {statistics.median(counts):.0f} | {min(counts):.0f} "
              f"| {max(counts):.0f} |")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        main(Path(directory))
