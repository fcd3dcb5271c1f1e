"""Builds and runs Go programs under with-go. GO_LIBRARIES is `newest` or `oldest`, and
GO_TEST_FLAGS are options of `go test`."""
import os
import re
import shlex
import subprocess
import threading
from contextlib import contextmanager
from pathlib import Path
from typing import Callable, Dict, Iterator, List
from urllib.parse import urlsplit

from assent_testkit.cluster import Cluster

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
LIBRARIES = os.getenv("GO_LIBRARIES", "newest")
_FLAGS = ["-vet=off", *shlex.split(os.getenv("GO_TEST_FLAGS", ""))]  # The section `lint` runs vet.


def with_go(*command: object) -> List[str]:
    return [str(word) for word in (HERE / "with-go", *command)]


def database_environment(cluster: Cluster) -> Dict[str, str]:
    url, mariadb = urlsplit(cluster.postgresql), "{host}:{port}".format(**cluster.mariadb)
    return {"GO_TEST_POSTGRESQL": f"{url.hostname}:{url.port}",
            "GO_TEST_POSTGRESQL_USER": url.username or "",
            "GO_TEST_POSTGRESQL_DATABASE": url.path[1:],
            "GO_TEST_POSTGRESQL_DSN": f"{cluster.postgresql}?sslmode=disable",
            "GO_TEST_MARIADB": mariadb, "GO_TEST_MARIADB_DATABASE": "bank",
            "GO_TEST_MARIADB_DSN": f"root@tcp({mariadb})/bank"}


def _report(line: str) -> None:
    """Reports a result line of `go test -v` as tests/support/run-unittest reports its own tests."""
    match = re.match(r"--- (PASS|FAIL|SKIP): (\S+)", line)
    if match is not None:
        formats = {"PASS": "passed {}", "FAIL": "failed {}", "SKIP": "skipped {}: see the log"}
        with open(os.getenv("ASSENT_TEST_RESULTS", os.devnull), "a", encoding="utf-8") as file:
            print(formats[match[1]].format(match[2]), file=file)
    print(line, end="", flush=True)


@contextmanager
def running_tests(package: str, environment: Dict[str, str], *options: str,
                  consume: Callable[[str], bool] = lambda line: False) -> Iterator[None]:
    """Runs a package's tests, whose input ends with the block. `consume` sees each output line."""
    program = ROOT / "build/go/bin" / f"{package}-{LIBRARIES}.test"
    module = HERE / package if (HERE / package / "go.mod").exists() else HERE
    subprocess.run(with_go("go", "test", "-c", *_FLAGS, "-o", program, HERE / package), cwd=module,
                   check=True)
    with subprocess.Popen([str(program), "-test.v", "-test.timeout=10m", *options], text=True,
                          env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as tests:
        def read() -> None:
            for line in tests.stdout or ():
                if not consume(line):
                    _report(line)

        reader = threading.Thread(target=read)
        reader.start()
        try:
            yield
        finally:
            assert tests.stdin is not None
            tests.stdin.close()
            reader.join()
    assert tests.returncode == 0, f"the tests of {package} failed"


def run_unit_tests(*packages: str) -> None:
    """Tests packages of the library with the dependencies that the tests' module selects."""
    ran = subprocess.run(with_go("go", "test", "-v", "-count=1", *_FLAGS, *packages), cwd=HERE,
                         text=True, stdout=subprocess.PIPE)
    for line in ran.stdout.splitlines(keepends=True):
        _report(line)
    ran.check_returncode()


def run_tests(package: str, environment: Dict[str, str], *options: str) -> None:
    with running_tests(package, environment, *options):
        pass
