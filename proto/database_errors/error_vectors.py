"""Derives test vectors from the table: an error that matches each rule, and its near misses."""
import json
from typing import Any, Iterator

from error_table import Rule, Table


def _examples(rule: Rule) -> Iterator[tuple[str, str]]:
    """Yields codes and messages. The first pair matches the rule."""
    code, message = rule.key, " ".join(["error:", *rule.texts])
    if code.endswith("/"):
        code += "HY000"
    elif code.startswith("/"):
        code = "9999" + code
    elif len(code) == 2:
        code += "ZZZ"
    yield code, message
    if rule.key.endswith("/"):
        yield rule.key[:-1], message
    elif rule.key.isdigit() and len(rule.key) == 2:
        yield rule.key + "99", message  # An error number has no class.
    if rule.texts:
        yield code, " ".join(["error:", *rule.texts[:-1]])
        yield "ZZ999", message  # Another error quotes the text, perhaps from a row.


def vectors(table: Table, python_lookup: str) -> str:
    """The generated Python lookup is the reference for the other languages."""
    lookup: dict[str, Any] = {"__name__": "lookup"}
    exec(python_lookup, lookup)

    def classify(phase: Any, code: str, message: str) -> dict[str, Any]:
        cause = lookup["cause_of"](phase, code, message)
        return {"cause": cause, "retryable": cause in table.retryable, "conditions": [
            one.name for one in lookup["Condition"] if lookup["has"](one, phase, code, message)]}

    for rule in table.cause_rules:
        if not any(classify(phase, *next(_examples(rule)))["cause"] == rule.result
                   for phase in lookup["Phase"] if phase.value & rule.phases):
            raise ValueError(f"an earlier row hides {rule}")
    lines = []
    for code, message in sorted({example for rule in table.cause_rules + table.condition_rules
                                 for example in _examples(rule)}):
        results = {phase.name: classify(phase, code, message) for phase in lookup["Phase"]}
        lines += [json.dumps({"phase": phase, "code": code, "message": message, **result})
                  for phase, result in results.items()
                  if phase == "STATEMENT" or result != results["STATEMENT"]]
    return "[\n" + ",\n".join(lines) + "\n]\n"
