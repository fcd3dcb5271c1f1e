"""The thread that sends reports ends when none are left, even if the client stays open."""
import threading
from unittest import mock

import fake
from test_outcomes import WithServers
from timeouts import HANG_TIMEOUT


class ReportThread(WithServers):
    def report_and_join(self) -> None:
        reports = self.client._shared.reports
        earlier = set(threading.enumerate())
        with reports.sending:  # Keeps the thread alive until it has been found.
            reports.add(fake.GTRID, ["first"])
            reports.add(fake.GTRID, ["second"])
            thread, = (one for one in set(threading.enumerate()) - earlier
                       if one.name == "assent-report")
        thread.join(HANG_TIMEOUT)
        self.assertFalse(thread.is_alive())

    def test_ends_after_sending(self) -> None:
        self.report_and_join()
        request, = self.coordinator.requests("ReportFinished")
        self.assertEqual(list(request.gids), ["first", "second"])

    def test_ends_if_the_coordinator_stays_down(self) -> None:
        self.coordinator.stop()
        with mock.patch.multiple("assent._transaction.reports", _RETRIED_FOR=0.5, _TIMEOUT=0.1):
            self.report_and_join()
