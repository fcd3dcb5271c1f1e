"""Newer versions of gRPC wait a minute for a ping unless they are configured otherwise."""
import inspect
from dataclasses import replace
from unittest import mock

import assent
from assent._transport import channels
from assent_testkit.clients import PATIENCE
from entries import EntriesTest, insert
from settled import wait_until_settled


class FrozenLeader(EntriesTest):
    def test_slow_begin_moves_to_the_next_leader(self) -> None:
        # Other tests import the module `timeouts`, which extends the timeout of pings.
        self.enterContext(
            mock.patch.object(channels, "_options", inspect.unwrap(channels._options)))
        client = self.enterContext(assent.Client(
            self.cluster.coordinators, agents=self.cluster.agents,
            patience=replace(PATIENCE, one_try=PATIENCE.begin)))
        client.transaction().begin().rollback()
        resume = self.cluster.freeze_leader()
        try:
            client.transaction().begin().rollback()
        finally:
            resume()
        self.addCleanup(wait_until_settled, self.cluster)
        client.run(lambda tx: [tx.execute(name, insert("a")) for name in ("bank_pg", "bank_my")])
        self.assert_kept("a", "a")
