"""A child process that answers line by line."""
import queue
import subprocess
import threading
from contextlib import ExitStack
from typing import Any, List

from assent_testkit.timeouts import HANG_TIMEOUT


class LineProcess:
    """`cleanup` kills the process. `options` are those of subprocess.Popen."""

    def __init__(self, cleanup: ExitStack, command: List[str], **options: Any) -> None:
        self.process = cleanup.enter_context(subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, **options))
        self._lines: "queue.Queue[str]" = queue.Queue()
        reader = threading.Thread(target=self._read)
        reader.start()
        cleanup.callback(reader.join)
        cleanup.callback(self.process.kill)

    def _read(self) -> None:
        for line in self.process.stdout or ():
            self._lines.put(line.rstrip("\n"))
        self._lines.put("end of output")

    def line(self) -> str:
        return self._lines.get(timeout=5 * HANG_TIMEOUT)  # Includes the start of a JVM.

    def ask(self, command: str) -> str:
        print(command, file=self.process.stdin, flush=True)
        return self.line()
