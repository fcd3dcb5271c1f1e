"""The random transactions of the campaign."""
import random
from dataclasses import dataclass, field
from typing import List, NamedTuple, Optional, Sequence

_WAYS = ("local", "local", "agents", "three-phase", "batch", "own", "own", "promoted")
_KEYS = 30  # For each database and destination. All workers share them.


class Message(NamedTuple):
    resource: str
    destination: str
    key: Optional[str]


class Try(NamedTuple):
    resource: str
    refused: bool


@dataclass
class Plan:
    """A payload's "n" is its index in `messages` or `tries`."""

    entry: str
    way: str
    resources: List[str]
    messages: List[Message] = field(default_factory=list)
    tries: List[Try] = field(default_factory=list)
    rolls_back: bool = False
    committed: Optional[bool] = None  # The outcome reported to the application, if any.


def draw_plan(dice: random.Random, entry: str, resources: Sequence[str],
              destinations: Sequence[str]) -> Plan:
    """Databases and keys are in one order, which avoids most deadlocks."""
    way = dice.choice(_WAYS)
    count = 1 if way == "local" else dice.randint(2, len(resources))
    plan = Plan(entry, way, sorted(dice.sample(resources, count)),
                rolls_back=way != "batch" and dice.random() < 0.08)
    for resource in plan.resources:
        lanes = {(dice.choice(destinations), dice.randrange(_KEYS + 3)) for _ in range(2)}
        for destination, number in sorted(lanes):
            key = f"{resource}-{number}" if number < _KEYS else None
            plan.messages += [Message(resource, destination, key)] * dice.randint(1, 8)
    if way != "local":
        home = dice.choice(resources)
        plan.tries = [Try(home, way != "batch" and dice.random() < 0.05)
                      for _ in range(dice.randint(1, 5))]
    return plan
