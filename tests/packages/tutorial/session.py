"""The unprivileged processes and the bash session of the tutorial's reader."""
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path

AS_NOBODY = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
END_MARKER = "-- end of block --\n"


def wait_until(condition: Callable[[], bool], description: str) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {description}")
        time.sleep(1)


class Shell:
    """Keeps variables and background jobs between blocks. Any failed command ends it."""

    def __init__(self, directory: Path, launcher: Sequence[str] = AS_NOBODY) -> None:
        self.process = subprocess.Popen([*launcher, "bash", "-e"], cwd=directory, text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def run(self, commands: str) -> str:
        """Returns the standard output. Standard error goes to the test's log."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(f"{{\n{commands}\n}} </dev/null\nprintf %s '{END_MARKER}'\n")
        self.process.stdin.flush()
        output = ""
        for line in self.process.stdout:
            output += line
            if output.endswith(END_MARKER):
                output = output.removesuffix(END_MARKER)
                print(output, end="")
                return output
        raise AssertionError(f"a command exited with {self.process.wait()}:\n{commands}{output}")
