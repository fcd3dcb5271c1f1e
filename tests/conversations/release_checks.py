"""The behavior of 0.4.0, which the comparison must detect, and its mixtures with today's."""
import os
from dataclasses import replace
from typing import Sequence

from applications import HERE, Application, load
from conversation import Conversation
from conversation_case import ConversationCase, conversations, over_http
from stage import Stage
from verdicts import Report

_SAMPLE = 30


def _released() -> Application:
    return replace(load(HERE / "released"),
                   environment={"PYTHONPATH": os.environ["CONVERSATION_RELEASED_CLIENT"]})


def _all_succeed(conversation: Conversation) -> bool:
    return {status for call in conversation.calls for status in call.statuses()} == {200}


class _Detection(ConversationCase):
    def assert_detected(self, stage: Stage) -> None:
        with stage:
            report = self.show(Report(stage).run(conversations(stage, _SAMPLE)))
        self.assertTrue(any("outcome: committed" in one for one in report.wrong_results))
        self.assertRaises(AssertionError, report.check)


class WithoutSafeguards(_Detection):
    @classmethod
    def applications(cls) -> Sequence[Application]:
        """In C++, ServeCall parks its sessions also without safeguards."""
        return [one for one in super().applications() if one.name != "cpp"]

    def test_sample_finds_a_committed_wrong_result(self) -> None:
        stage = self.stage()
        for process in stage.processes.values():
            process.environment["ASSENT_SAFEGUARDS"] = "0"
        self.assert_detected(stage)


class ReleasedClient(_Detection):
    @classmethod
    def applications(cls) -> Sequence[Application]:
        return [load(HERE / "released")]

    def test_sample_finds_a_committed_wrong_result(self) -> None:
        self.assert_detected(self.stage(_released(), _released(), _released()))


class ReleasedPeers(ConversationCase):
    @classmethod
    def applications(cls) -> Sequence[Application]:
        return over_http()

    def test_released_caller_commits_unless_a_call_fails(self) -> None:
        """That caller has no name, so it may not share its resource with the service pg."""
        with self.stage(caller=_released()) as stage:
            stage.features -= {"lost", "savepoint"}  # That caller collects no receipts.
            all = conversations(stage, 2 * _SAMPLE, ["my"])
            succeeding = [one for one in all if _all_succeed(one)]
            self.show(Report(stage).run(succeeding)).check()
            report = Report(stage).run(all[:_SAMPLE], disturbed=True)
            self.show(report).check(must_commit=False)

    def test_released_service_is_refused(self) -> None:
        with self.stage(pg=_released(), my=_released()) as stage:
            plays = stage.play(conversations(stage, 10), callers=4)
        self.assertEqual([play for play in plays if play.kept], [])
        messages = [text for play in plays
                    for text in (play.error, *(reply["body"] for reply in play.replies))]
        self.assertRegex("\n".join(messages), r"127\.0\.0\.1.*receipt|receipt.*127\.0\.0\.1")
