"""The table "Differences among scopes" of the client specification. Scenarios take their
expectations from it."""
import re
from pathlib import Path
from typing import Dict, List

SPECIFICATION = (Path(__file__).resolve().parents[3] /
                 "docs/internals/clients.md").read_text("utf-8")


def table(heading: str) -> List[str]:
    """The rows of the section's table, without its header."""
    section = SPECIFICATION.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return re.findall(r"^\|.*", section, re.MULTILINE)[2:]


# The clients that have each difference.
DIFFERENCES: Dict[str, List[str]] = {
    name.strip(" `"): re.findall(r"`(\w+)`", clients)
    for _, name, clients, *_ in (row.split("|") for row in table("Differences among scopes"))}
