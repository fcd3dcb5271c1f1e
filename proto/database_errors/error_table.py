"""Reads and validates database_errors.toml."""
import re
import tomllib
from pathlib import Path
from typing import Any, Iterator, NamedTuple

_SQLSTATE = r"[0-9A-Z]{5}|[0-9A-Z]{2}|"
_CODES = {"postgresql": _SQLSTATE, "jdbc": _SQLSTATE, "mysql": r"\d{4}|/[0-9A-Z]{5}|"}


class Rule(NamedTuple):
    """One alternative of a row."""

    result: str  # A cause or a condition.
    key: str  # "SQLSTATE", its class, "number/", "/SQLSTATE", or "" for an error without a code.
    phases: int  # One bit for each phase.
    texts: list[str]


def _list(row: dict[str, Any], key: str) -> list[str]:
    value = row.get(key, [])
    values = value if isinstance(value, list) else [value]
    if not all(isinstance(one, str) for one in values):
        raise ValueError(f"{key} must be a string or a list of strings: {row}")
    return values


class Table:
    def __init__(self, proto: Path) -> None:
        self._source = tomllib.loads((proto / "database_errors.toml").read_text())
        causes = re.findall(r"BRANCH_CAUSE_(\w+) =", (proto / "assent/v1/common.proto").read_text())
        self.phases: dict[str, str] = self._source["phases"]
        self.conditions: dict[str, str] = self._source["conditions"]
        self.retryable: list[str] = self._source["retryable"]
        if unknown := set(self.retryable) - set(causes):
            raise ValueError(f"unknown cause in retryable: {unknown}")
        self.cause_rules = list(self._rules("cause", causes))
        self.condition_rules = list(self._rules("condition", list(self.conditions)))

    def _rules(self, kind: str, results: list[str]) -> Iterator[Rule]:
        for database, section in self._source["database"].items():
            for row in section[kind + "s"]:
                if problem := self._problem(database, row, kind, results):
                    raise ValueError(f"{problem}: {row}")
                phases = sum(1 << bit for bit, phase in enumerate(self.phases)
                             if phase in (_list(row, "phase") or self.phases))
                for code in _list(row, "code"):
                    key = code + "/" if database == "mysql" and code.isdigit() else code
                    for text in _list(row, "contains") or [""]:
                        yield Rule(row[kind], key, phases, text.split(" ... ") if text else [])
                for text in _list(row, "message"):
                    yield Rule(row[kind], "", phases, text.split(" ... "))

    def _problem(self, database: str, row: dict[str, Any], kind: str, results: list[str]) -> str:
        phases, codes = _list(row, "phase"), _list(row, "code")
        if set(row) - {kind, "code", "contains", "message", "phase"}:
            return "unknown key"
        if row.get(kind) not in results:
            return f"unknown {kind}"
        if set(phases) - set(self.phases):
            return "unknown phase"
        if not all(re.fullmatch(_CODES[database], code) for code in codes):
            return f"invalid code for {database}"
        if not codes and ("contains" in row or "message" not in row):
            return "missing code"
        if database == "mysql" and kind == "cause" and phases:
            return "the MySQL adapter does not distinguish causes by phase"
        return ""
