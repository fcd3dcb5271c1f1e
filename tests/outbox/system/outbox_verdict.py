"""Compares the delivered messages with the committed data. Each function yields the violations that
it finds."""
from collections import Counter, defaultdict
from typing import Dict, Iterable, Iterator, Mapping, Sequence, Set, Tuple

from assent_testkit.outbox.receivers import Arrival
from outbox_plans import Message, Plan

Plans = Mapping[str, Plan]
# For each resource, the entries of its journal and their places.
Journals = Mapping[str, Mapping[str, int]]


def has_committed(plan: Plan, journals: Journals) -> bool:
    return all(plan.entry in journals[resource] for resource in plan.resources)


def check_outcomes(plans: Plans, journals: Journals) -> Iterator[str]:
    for plan in plans.values():
        shown = {plan.entry in journals[resource] for resource in plan.resources}
        if len(shown) > 1 or plan.committed not in (None, *shown):
            yield f"wrong outcome: {plan}"


def check_messages(plans: Plans, journals: Journals, arrivals: Sequence[Arrival]) -> Iterator[str]:
    ids: Dict[Tuple[str, int], str] = {}
    latest: Dict[Message, Tuple[int, int]] = {}
    for one in arrivals:
        plan, n = plans[one.entry], one.data["n"]
        message, name = plan.messages[n], f"message {n} of {one.entry} ({plan.way})"
        if (one.entry, n) in ids:
            if ids[one.entry, n] != one.id:
                yield f"invented: a second id for {name}"
            continue
        ids[one.entry, n] = one.id
        if not has_committed(plan, journals):
            yield f"invented: {name}, which has not committed"
        elif (one.destination, one.key) != (message.destination, message.key):
            yield f"misrouted: {name} has arrived as {one}"
        elif message.key is not None:
            place = (journals[message.resource][one.entry], n)
            if place < latest.get(message, place):
                yield f"out of order: {name}, {message}"
            latest[message] = max(place, latest.get(message, place))
    if len(set(ids.values())) < len(ids):
        yield "lost: several messages share an id"
    for plan in plans.values():
        if has_committed(plan, journals):
            yield from (f"lost: message {n} of {plan.entry} ({plan.way}), {message}"
                        for n, message in enumerate(plan.messages) if (plan.entry, n) not in ids)


def check_tries(plans: Plans, journals: Journals, calls: Sequence[Arrival]) -> Iterator[str]:
    """An agent that repeats its insertion leaves a further id, which only gets a cancel."""
    operations: Dict[Tuple[str, int, str], Set[str]] = defaultdict(set)
    for one in calls:
        operations[one.entry, one.data["n"], one.id].add(one.operation)
    confirmed: Counter[Tuple[str, int]] = Counter()
    for (entry, n, id), seen in operations.items():
        plan = plans[entry]
        confirms = has_committed(plan, journals) and not plan.tries[n].refused and "try" in seen
        confirmed[entry, n] += confirms
        if seen - {"try"} != {"confirm" if confirms else "cancel"}:
            yield f"wrong ending: try {n} ({id}) has received {sorted(seen)} in {plan}"
    for plan in plans.values():
        if has_committed(plan, journals):
            yield from (f"wrong ending: try {n} was made {confirmed[plan.entry, n]} times in {plan}"
                        for n, one in enumerate(plan.tries)
                        if not one.refused and confirmed[plan.entry, n] != 1)


def check_effects(arrivals: Iterable[Arrival], effects: Iterable[Tuple[str, str]]) -> Iterator[str]:
    """A cancel is applied exactly if its try was. Everything else that has arrived is applied."""
    applied = Counter(effects)
    expected = {(one.id, one.operation) for one in arrivals
                if one.operation in ("message", "confirm")}
    expected |= {(id, "try") for id, operation in expected if operation == "confirm"}
    for id, operation in applied:
        if operation == "cancel" or operation == "try" and (id, "confirm") not in expected:
            expected |= {(id, "try"), (id, "cancel")}
    for effect in expected | applied.keys():
        if applied[effect] != (effect in expected):
            yield f"inbox: {effect} was applied {applied[effect]} times"
