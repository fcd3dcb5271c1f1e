"""The campaign's checks notice each kind of violation in a small history."""
import unittest
from dataclasses import replace

from assent_testkit.outbox.receivers import Arrival
from outbox_plans import Message, Plan, Try
from outbox_verdict import check_effects, check_messages, check_outcomes, check_tries


def message(entry: str) -> Arrival:
    return Arrival("events", f"m-{entry}", "key", {}, {"entry": entry, "n": 0})


def call(entry: str, operation: str) -> Arrival:
    return Arrival("pay", f"t-{entry}", None, {}, {"entry": entry, "n": 0}, operation)


class Verdict(unittest.TestCase):
    def setUp(self) -> None:
        self.plans = {entry: Plan(entry, "agents", ["x", "y"], [Message("x", "events", "key")],
                                  [Try("x", False)], committed=entry != "c") for entry in "abc"}
        self.journals = {"x": {"a": 1, "b": 2}, "y": {"a": 1, "b": 2}}
        self.messages = [message("a"), message("b"), message("a")]
        self.calls = [*(call(entry, "try") for entry in "abc"),
                      call("a", "confirm"), call("b", "confirm"), call("c", "cancel")]
        self.effects = list({(one.id, one.operation) for one in self.messages + self.calls})
        self.assert_violations()

    def assert_violations(self, *kinds: str) -> None:
        found = [*check_outcomes(self.plans, self.journals),
                 *check_messages(self.plans, self.journals, self.messages),
                 *check_tries(self.plans, self.journals, self.calls),
                 *check_effects(self.messages + self.calls, self.effects)]
        self.assertEqual({one.partition(":")[0] for one in found}, set(kinds), found)

    def test_a_torn_transaction(self) -> None:
        self.journals["y"]["c"] = 3
        self.assert_violations("wrong outcome")

    def test_a_lost_message(self) -> None:
        del self.messages[1]
        self.effects.remove(("m-b", "message"))
        self.assert_violations("lost")

    def test_a_message_of_an_aborted_transaction(self) -> None:
        self.messages.append(message("c"))
        self.effects.append(("m-c", "message"))
        self.assert_violations("invented")

    def test_a_duplicate_with_another_id(self) -> None:
        self.messages.append(replace(message("a"), id="other"))
        self.effects.append(("other", "message"))
        self.assert_violations("invented")

    def test_a_first_delivery_out_of_order(self) -> None:
        del self.messages[0]
        self.assert_violations("out of order")

    def test_a_duplicate_that_is_applied(self) -> None:
        self.effects.append(("m-a", "message"))
        self.assert_violations("inbox")

    def test_a_try_without_an_ending(self) -> None:
        self.calls.pop()
        self.effects.remove(("t-c", "cancel"))
        self.assert_violations("wrong ending", "inbox")

    def test_a_try_with_both_endings(self) -> None:
        self.calls.append(call("a", "cancel"))
        self.assert_violations("wrong ending")

    def test_a_committed_try_that_is_cancelled(self) -> None:
        self.calls[3] = call("a", "cancel")
        self.effects[self.effects.index(("t-a", "confirm"))] = ("t-a", "cancel")
        self.assert_violations("wrong ending")
