"""Keeps one of the load.* programs busy.

A program takes its configuration as a JSON argument. Each line of its input is a JSON list of
statements. It runs all of them on the resource `bank` and the first also on `ledger`, in one call
of its client's `run` with default options. It answers with a JSON string: the error, or ""."""
import json
import os
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any, Dict, List, Tuple

from assent_testkit.timeouts import HANG_TIMEOUT

_HERE = Path(__file__).resolve().parent
_COMMANDS = {"cpp": [f"{os.environ['ASSENT_BIN']}/switchover_load"],
             "python": [sys.executable, f"{_HERE}/load.py"],
             "node": [os.getenv("ASSENT_NODE", ""), f"{_HERE}/load.js"]}
_MODES = {"cpp": ("agent", "own"), "python": ("agent", "engine", "session", "django", "asyncio"),
          "node": ("agent", "pool", "attached")}
VARIANTS: List[Tuple[str, str]] = [(language, mode) for language, modes in _MODES.items()
                                   for mode in modes if _COMMANDS[language][0]]


def insert(entry: str) -> str:
    return f"INSERT INTO entries VALUES ('{entry}')"


class Application:
    def __init__(self, language: str, mode: str, config: Dict[str, Any]) -> None:
        self.name = f"{language}-{mode}"
        self.committed: List[str] = []
        self.failure = ""
        self._stopping = threading.Event()
        self._process = subprocess.Popen(
            [*_COMMANDS[language], json.dumps({**config, "mode": mode})],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self._thread = threading.Thread(target=self._feed, daemon=True)

    def start(self) -> None:
        self._thread.start()

    def _feed(self) -> None:
        assert self._process.stdout is not None
        update = f"UPDATE totals SET n = n + 1 WHERE worker = '{self.name}'"
        while not self.failure and not self._stopping.wait(0.02):
            entry = f"{self.name}-{len(self.committed)}"
            print(json.dumps([insert(entry), update]), file=self._process.stdin)
            self.failure = json.loads(self._process.stdout.readline() or '"the program exited"')
            if not self.failure:
                self.committed.append(entry)

    def finish(self) -> None:
        """Waits for the current transaction."""
        self._stopping.set()
        self._thread.join(HANG_TIMEOUT)
        assert not self._thread.is_alive(), f"{self.name} hangs"

    def close(self) -> None:
        with self._process:
            self._process.kill()
            self.finish()
