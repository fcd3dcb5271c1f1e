"""Assent's programs, which are in the directory ASSENT_BIN."""
import functools
import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any, Dict, FrozenSet, Mapping

ROOT = Path(__file__).resolve().parents[4]
BIN = Path(os.environ.get("ASSENT_BIN", ROOT / "build/dev/bin")).resolve()
ENVIRONMENT = {"PATH": os.defpath}  # The programs would take ASSENT_BIN for an option.


def toml(keys: Mapping[str, Any]) -> str:
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())


def resource_tables(resources: Mapping[str, Mapping[str, Any]]) -> str:
    """The part of an agent's configuration for these resources, given by name."""
    return "".join("[[resource]]\n" + toml({"name": name, **keys})
                   for name, keys in resources.items())


def assentctl(*arguments: str) -> str:
    return subprocess.check_output([BIN / "assentctl", *arguments], env=ENVIRONMENT, text=True)


@functools.lru_cache(maxsize=None)
def _flags(program: Path) -> FrozenSet[str]:
    usage = subprocess.check_output([program, "--help"], env=ENVIRONMENT, text=True)
    return frozenset(re.findall(r"^ +--([\w-]+)", usage, re.MULTILINE))


def known_to(program: Path, settings: Mapping[str, Any]) -> Dict[str, Any]:
    """The settings that this program has. An older release would refuse the others."""
    return {key: value for key, value in settings.items()
            if key.replace("_", "-") in _flags(program)}
