"""The liveness stream, by which a coordinator detects the death of a client."""
import os
import subprocess
import sys
import threading
import time
import unittest
from queue import Empty
from unittest import mock

import assent
import grpc
from assent._transport import attendance
from assent.v1 import common_pb2
from fake import Agent, Coordinator, refuse
from timeouts import HANG_TIMEOUT, PATIENCE

LEAVES = """
import sys, assent, timeouts
client = assent.Client(sys.argv[1], agents=sys.argv[2])
client.transaction().begin()
"""


class Attending(unittest.TestCase):
    def setUp(self) -> None:
        self.coordinator = Coordinator()
        self.addCleanup(self.coordinator.stop)
        self.agent = Agent()
        self.addCleanup(self.agent.stop)

    def client(self) -> assent.Client:
        client = assent.Client(self.coordinator.address, agents=self.agent.address,
                               patience=PATIENCE)
        self.addCleanup(client.close)
        return client

    def came(self) -> int:
        return self.coordinator.attending.get(timeout=HANG_TIMEOUT)

    def test_liveness_stream_lasts_from_begin_until_close(self) -> None:
        with self.client() as client:
            for _ in range(2):
                with client.transaction():
                    pass
            number = self.came()
            self.assertNotEqual(number, 0)
            self.assertEqual([begin.client for begin in self.coordinator.requests("Begin")],
                             [number] * 2)
            self.assertEqual(self.coordinator.requests("ReportFinished"), [])
        leaving = [report.leaving for report in self.coordinator.requests("ReportFinished")]
        self.assertEqual(leaving, [number])

    def test_reused_client_reports_each_close(self) -> None:
        client = self.client()
        for closings in (1, 2):
            with client:
                client.run(lambda _: None)
                self.came()
            self.assertEqual(len(self.coordinator.requests("ReportFinished")), closings)

    def test_liveness_stream_is_reopened_periodically(self) -> None:
        self.client().transaction().begin()
        number = self.came()
        self.assertEqual([self.came(), self.came()], [number] * 2)

    def test_liveness_stream_stays_open_after_a_begin_at_another_node(self) -> None:
        other = Coordinator()
        self.addCleanup(other.stop)
        client = self.client()
        client.transaction().begin()
        number = self.came()
        self.coordinator.then("Begin", refuse(grpc.StatusCode.UNAVAILABLE, "another group's",
                                              reason=common_pb2.REASON_NOT_LEADER,
                                              leader=other.address))
        client.transaction().begin()
        self.assertEqual(other.attending.get(timeout=HANG_TIMEOUT), number)
        while not self.coordinator.attending.empty():
            self.came()
        self.assertEqual(self.came(), number)

    def test_an_old_coordinator_is_asked_once(self) -> None:
        self.coordinator.knows_attend = False
        earlier = set(threading.enumerate())
        client = self.client()
        client.transaction().begin()
        self.came()
        for thread in set(threading.enumerate()) - earlier:
            if thread.name == "assent-attend":
                thread.join(HANG_TIMEOUT)
                self.assertFalse(thread.is_alive())
        client.transaction().begin()
        self.assertRaises(Empty, self.coordinator.attending.get_nowait)
        client.close()
        self.assertEqual(self.coordinator.requests("ReportFinished"), [])

    def test_a_process_that_ends_leaves_its_transaction_to_others(self) -> None:
        subprocess.run([sys.executable, "-Bc", LEAVES, self.coordinator.address,
                        self.agent.address],
                       env={"PYTHONPATH": os.pathsep.join(sys.path)}, check=True, timeout=60)
        leaving = [report.leaving for report in self.coordinator.requests("ReportFinished")]
        # The process may exit before it has opened its liveness stream.
        self.assertEqual(leaving, [self.coordinator.requests("Begin")[0].client])
        self.assertNotEqual(leaving, [0])

    def test_a_fork_waits_for_a_call_that_is_being_started(self) -> None:
        starting, cancelled = threading.Event(), threading.Event()
        call = mock.MagicMock(cancel=cancelled.set)
        call.__next__.side_effect = lambda: cancelled.wait(HANG_TIMEOUT)

        def start(*_: object, **__: object) -> object:
            starting.set()
            time.sleep(4 * attendance._FORK_PATIENCE)
            return call

        server = mock.Mock(close=mock.AsyncMock(), renew=mock.AsyncMock(),
                           stub=mock.Mock(Attend=start))
        place = attendance._Place(lambda _: server, client=1)
        place.attend(self.coordinator.address)
        self.assertTrue(starting.wait(HANG_TIMEOUT))
        place.before_fork()
        self.assertTrue(cancelled.is_set())
        place.after_fork_in_parent()
        place.stop()


if __name__ == "__main__":
    unittest.main()
