"""The checker on written-out histories. `x+1` appends 1 to x, and `x=12` reads the list 1, 2."""
import itertools
import random
import unittest
from typing import Any, Dict, List, Sequence, Tuple

from history import Append, Attempt, Key, Lists, Read, find_anomalies


def attempt(text: str, **fields: Any) -> Attempt:
    fields.setdefault("committed", True)
    made = Attempt(text, **fields)
    for word in text.split():
        key, digits = Key(word[0], 0), tuple(map(int, word[2:]))
        made.operations.append(Append(key, digits[0]) if word[1] == "+" else Read(key, digits))
    return made


def lists(text: str) -> Lists:
    return {read.key: read.elements for read in attempt(text).reads}


def is_serial(order: Sequence[Attempt], final: Lists) -> bool:
    state: Dict[Key, Tuple[int, ...]] = {key: () for key in final}
    for operation in (operation for one in order for operation in one.operations):
        if isinstance(operation, Append):
            state[operation.key] += (operation.element,)
        elif state[operation.key] != operation.elements:
            return False
    return state == final


class Checker(unittest.TestCase):
    def expect(self, kinds: List[str], final: str, *history: Any) -> None:
        attempts = [attempt(one) if isinstance(one, str) else one for one in history]
        self.assertEqual([one.kind for one in find_anomalies(attempts, lists(final))], kinds)

    def test_serial(self) -> None:
        self.expect([], "x=13 y=2", "x= x+1 x=1 y+2", "y=2 x+3 z=", "x=1 y=2")

    def test_write_cycle(self) -> None:
        self.expect(["cycle"], "x=12 y=21", "x+1 y+1", "x+2 y+2")

    def test_circular_information_flow(self) -> None:
        self.expect(["cycle"], "x=1 y=2", "x+1 y=2", "y+2 x=1")

    def test_intermediate_read(self) -> None:
        self.expect(["cycle"], "x=12", "x+1 x+2", "x=1")

    def test_lost_update(self) -> None:
        self.expect(["cycle"], "x=12", "x= x+1", "x= x+2")

    def test_write_skew(self) -> None:
        self.expect(["cycle"], "x=2 y=1", "x= y+1", "y= x+2")

    def test_long_fork(self) -> None:
        self.expect(["cycle"], "x=1 y=2", "x+1", "y+2", "x=1 y=", "x= y=2")

    def test_read_skew_is_explained(self) -> None:
        found, = find_anomalies([attempt("x+1 y+2"), attempt("x= y=2")], lists("x=1 y=2"))
        self.assertRegex(found.evidence, r"'x= y=2'.*\n  -> rw x/0")
        self.assertRegex(found.evidence, r"'x\+1 y\+2'.*\n  -> wr y/0")

    def test_wrong_lists(self) -> None:
        self.expect(["lost append"], "x=1", "x+1 y+2")
        self.expect(["duplicate append"], "x=11", "x+1")
        self.expect(["unknown element"], "x=1 y=1", "x+1")

    def test_own_operations(self) -> None:
        self.expect(["internal order"], "x=1", "x+1 x=")
        self.expect(["internal order"], "x=1", "x=1 x+1")
        self.expect(["internal order"], "x=21", "x+1 x+2")

    def test_aborted(self) -> None:
        aborted = attempt("y= x+1", committed=False)
        self.expect([], "y=2", aborted, "x= y+2")
        self.expect(["aborted append"], "x=1", aborted)
        self.expect(["dirty read"], "", aborted, "x=1")

    def test_the_lists_decide_an_unknown_outcome(self) -> None:
        unknown = attempt("z= x+1 y+2", committed=None)
        self.expect([], "z=3", unknown, "x= z+3")
        self.expect(["cycle"], "x=1 y=2 z=3", unknown, "x= z+3")
        self.expect(["lost append"], "x=1", unknown)

    def test_a_failed_snapshot_counts(self) -> None:
        torn = attempt("x=1 y=", snapshot=True, committed=False)
        self.expect(["cycle"], "x=1 y=2", "x+1 y+2", torn)

    def test_a_snapshot_sees_acknowledged_commits(self) -> None:
        writers = "x+1", attempt("x+2", acknowledged=5)
        self.expect([], "x=12", *writers, attempt("x=", snapshot=True, began=4))
        self.expect(["stale snapshot"], "x=12", *writers, attempt("x=", snapshot=True, began=6))

    def test_agrees_with_a_search_of_all_orders(self) -> None:
        verdicts = set()
        for seed in range(1000):
            draw = random.Random(seed)
            history, final = [attempt("") for _ in range(4)], dict(lists("x= y= z="))
            for element in range(8):
                operations, key = draw.choice(history).operations, draw.choice(list(final))
                if draw.random() < 0.5:
                    final[key] += (element,)
                    operations.append(Append(key, element))
                else:
                    operations.append(Read(key, final[key][:draw.randrange(4)]))
            serial = any(is_serial(order, final) for order in itertools.permutations(history))
            self.assertEqual(not find_anomalies(history, final), serial, history)
            verdicts.add(serial)
        self.assertEqual(verdicts, {True, False})
