"""Agents that are learned from the coordinators."""
import os
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import assent
import fake
from assent.v1 import admin_service_pb2 as admin
from assent.v1 import common_pb2
from grpc import StatusCode
from test_outcomes import WithServers


class Directory(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.other = fake.Agent()
        self.addCleanup(self.other.stop)
        self.client = self.connect(self.coordinator.address, agents={"my": self.other.address})
        self.entry = self.coordinator.status.resources.add(
            name="pg", agents=1, agent_addresses=[self.agent.address])

    def commit(self, resource: str = "pg", **options: Any) -> None:
        with self.client.transaction(**options) as tx:
            tx.execute(resource, "SELECT 1")

    def test_only_unconfigured_resources_are_looked_up_and_only_once(self) -> None:
        self.commit("my")
        self.assertEqual(self.coordinator.requests("GetStatus"), [])
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(self.commit, 8 * ["pg"]))
        self.assertEqual(len(self.coordinator.requests("GetStatus")), 1)

    def test_holder_of_a_registered_branch_is_looked_up(self) -> None:
        self.commit()
        self.entry.agent_addresses.append(self.other.address)
        self.agent.then("Open", fake.refuse(StatusCode.FAILED_PRECONDITION, "no",
                                            reason=common_pb2.REASON_NOT_ACTIVE))
        self.commit(resources=["pg"])
        self.assertEqual([len(one.requests("Open")) for one in (self.agent, self.other)], [2, 1])

    def test_missing_information_is_retried(self) -> None:
        self.coordinator.then(
            "GetStatus", lambda *_: admin.GetStatusReply(catalog_incomplete="not caught up"),
            lambda *_: admin.GetStatusReply(resources=[admin.ResourceStatus(name="pg")]))
        self.commit()
        self.assertEqual(len(self.coordinator.requests("GetStatus")), 3)

    def test_agent_without_a_valid_address_needs_configuration(self) -> None:
        self.entry.agent_addresses[:] = ["no port"]
        self.assertRaisesRegex(assent.InvalidArgument, "`agents`.*`advertise`", self.commit)

    def test_default_agent_serves_if_coordinators_do_not_name_it(self) -> None:
        del self.entry.agent_addresses[:]
        self.coordinator.then("GetStatus", fake.refuse(StatusCode.PERMISSION_DENIED, "no"))
        for _ in range(2):
            with mock.patch("assent._transaction.shared.DEFAULT_AGENT", self.other.address):
                with mock.patch.dict(os.environ):
                    os.environ.pop("ASSENT_AGENTS", None)
                    self.client = self.connect(self.coordinator.address, agents=None)
            self.commit()
        self.assertEqual(len(self.other.requests("Open")), 2)
