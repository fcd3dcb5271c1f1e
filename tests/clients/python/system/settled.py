"""Tests that disturb the shared cluster must leave it ready for the next test."""
from typing import Any

import grpc

from assent.v1 import admin_service_pb2 as admin
from assent_testkit.cluster import Cluster
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until


def _status(address: str) -> Any:
    with grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)]) as channel:
        call = channel.unary_unary("/assent.v1.AdminService/GetStatus")
        return admin.GetStatusReply.FromString(call(b"", timeout=HANG_TIMEOUT, wait_for_ready=True))


def wait_until_settled(cluster: Cluster) -> None:
    """A resumed leader may still begin transactions, and a restarted node lacks the catalog."""
    def settled() -> bool:
        nodes = [_status(address) for address in cluster.coordinators.split(",")]
        return sum(node.leader for node in nodes) == 1 and all(
            len(node.agents) == 2 and not node.catalog_incomplete for node in nodes)

    wait_until("one leader, and both agents and the catalog at every coordinator", settled)
