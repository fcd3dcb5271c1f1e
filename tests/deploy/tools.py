"""Runs the deployment tools, and reads the chart and its manual."""
import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
CHART = ROOT / "deploy/helm/assent"
BIN = Path(os.environ.get("ASSENT_BIN", ROOT / "build/dev/bin"))
PAGE = (ROOT / "docs/operations/kubernetes.md").read_text()
TOOLS = subprocess.check_output([ROOT / "tests/deploy/fetch-tools"], text=True).strip()
# Nothing is inherited, so the tools cannot find the user's own cluster or Docker daemon.
ENVIRONMENT = {"PATH": f"{BIN}:{TOOLS}:/usr/bin:/usr/sbin", "HOME": "/nonexistent",
               "KUBECONFIG": os.devnull, "DOCKER_HOST": "unix:///nonexistent"}
ETCD = ["engine=etcd", "etcd.endpoints={etcd:2379}"]
OPERATORS = ["certManager.enabled=true", "monitoring.serviceMonitor=true",
             "monitoring.alerts=true", "agents.orders.namespace=assent"]

Object = dict[str, Any]


class Failed(AssertionError):
    """A command exited with an error. The message is its output."""


def run(*command: str | Path, stdin: str = "", cwd: Path = ROOT,
        env: dict[str, str] | None = None) -> str:
    result = subprocess.run(command, input=stdin, cwd=cwd, env=ENVIRONMENT | (env or {}),
                            capture_output=True, encoding="utf-8", timeout=180)
    if result.returncode:
        raise Failed(f"exit code {result.returncode}: {result.stdout}{result.stderr}")
    return result.stdout


def retry(action: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while True:
        try:
            action()
            return
        except Failed:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


def block(containing: str) -> str:
    """The only code block of the manual's page with this text."""
    [found] = [text for text in re.findall(r"(?s)```\w+\n(.*?)```", PAGE) if containing in text]
    return str(found)


def example() -> Any:
    return yaml.safe_load(block("cluster:"))


def render(*settings: str, values: Object | None = None, chart: Path = CHART) -> Object:
    """The objects by KIND/NAME. The default values are those of the manual."""
    text = run("helm", "template", "assent", chart, "--namespace=assent", "--values=-",
               *(f"--set={setting}" for setting in settings), stdin=yaml.dump(values or example()))
    return {f"{o['kind']}/{o['metadata']['name']}": o for o in yaml.safe_load_all(text) if o}


def only(objects: Object, kind: str) -> Any:
    [found] = [o for o in objects.values() if o["kind"] == kind]
    return found
