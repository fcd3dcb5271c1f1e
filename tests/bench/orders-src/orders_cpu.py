"""The CPU time of a process and its children."""
import os
from contextlib import suppress
from pathlib import Path


def cpu_seconds(pid: int) -> float:
    # The second field is a name in parentheses. Fields 14 to 17 are the user and system times of
    # the process, and of its children that have ended.
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    seconds = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
    for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        with suppress(FileNotFoundError, ProcessLookupError):
            seconds += cpu_seconds(int(child))
    return seconds
