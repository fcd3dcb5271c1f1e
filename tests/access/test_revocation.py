"""Revocation closes idle connections on every port, and stops no decided transaction."""
import threading
import time
import unittest
from contextlib import suppress
from typing import Any, Callable, Dict, List

import grpc
from assent_testkit.policies import policy, serial
from assent_testkit.testbed import Daemon, Testbed, denied, hello, insert, retry, stored_in, unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from assent_testkit.wire import Direct, Grpc, Refused, Stream

PROBE = {"agent.agent-probe": {"agent_ids": ["*"]}}
BOUND = 5.0  # Seconds, as documented.

# For each connection, a function that returns whether it is closed.
Watched = Dict[str, Callable[[], bool]]


def watch_stream(replies: Any) -> Callable[[], bool]:
    def read() -> None:
        with suppress(grpc.RpcError):
            list(replies)

    reader = threading.Thread(target=read, daemon=True)
    reader.start()
    return lambda: not reader.is_alive()


def watch_channel(connection: Grpc, call: str) -> Callable[[], bool]:
    """The health stream needs no role, so it ends only with its connection."""
    with suppress(Refused):
        connection.call(call)
    replies = connection.channel.unary_stream("/grpc.health.v1.Health/Watch")(b"")
    next(replies)
    return watch_stream(replies)


def connect_service(bed: Testbed, caller: str) -> Watched:
    stream = Stream(bed.node.grpc(caller))
    stream.exchange()
    return {"Converse": watch_stream(stream.replies),
            "gRPC to a node": watch_channel(bed.node.grpc(caller), "GetStatus"),
            "gRPC to an agent": watch_channel(bed.pg.grpc(caller), "Open"),
            "direct to a node": Direct(bed.node.grpc(caller), "TRANSACTIONS").is_closed,
            "direct to an agent": Direct(bed.pg.grpc(caller), "BRANCHES").is_closed}


def connect_agent(bed: Testbed, caller: str) -> Watched:
    stream, direct = Stream(bed.node.grpc(caller), "Connect"), Direct(bed.node.grpc(caller), "LINK")
    stream.exchange(hello=hello(unique()))
    direct.call("Connect", hello=hello(unique()))
    return {"gRPC link": watch_stream(stream.replies), "direct link": direct.is_closed,
            "voter port": watch_channel(bed.pg.grpc(caller, "voter_listen"), "AskVoters")}


def watch_node(bed: Testbed, node: Daemon) -> Watched:
    def gauge(server: Daemon) -> Callable[[], bool]:
        series = ('peer_up{{peer="{node_id}"}}' if server in bed.nodes else
                  'agent_link_up{{coordinator="{listen}"}}').format(**node.options)
        server.wait_for(series, 1)
        return lambda: server.metric(series) == 0

    return {f"{server.name} to {node.name}": gauge(server)
            for server in bed.servers if server is not node}


def still_open(watched: Watched) -> List[str]:
    return [name for name, is_closed in watched.items() if not is_closed()]


def check_closes(bed: Testbed, watched: Watched, revoked: Dict[str, List[str]],
                 mode: str = "enforce", patience: float = HANG_TIMEOUT / 2) -> float:
    """Returns the seconds since the policy was sent. `patience` is below link_silence_max_ms."""
    assert still_open(watched) == list(watched)
    start = time.monotonic()
    bed.submit(policy({**PROBE, "revoked": revoked}, mode), force=True)
    while remaining := still_open(watched):
        if time.monotonic() > start + patience:
            raise AssertionError(f"still open: {remaining}")
        time.sleep(0.05)
    return time.monotonic() - start


class Revocation(unittest.TestCase):
    def revoke_everywhere(self, key: str, value_of: Callable[[str], str], spared: str) -> float:
        bed = self.enterContext(Testbed(policy(PROBE), nodes=3))
        follower = next(node for node in bed.nodes[1:] if node is not bed.leader())
        others = connect_service(bed, spared)
        watched = {**connect_service(bed, "shop"), **connect_agent(bed, "agent-probe"),
                   **watch_node(bed, follower)}
        revoked = {key: [value_of(name) for name in ("shop", "agent-probe", follower.name)]}
        seconds = check_closes(bed, watched, revoked)
        self.assertEqual(still_open(others), list(others))
        with denied("revoked"):
            retry(lambda: bed.node.call("shop", "GetStatus"))
        bed.servers.remove(follower)
        version = bed.apply(policy({"revoked": revoked}), force=True)
        self.assertNotEqual(follower.metric("access_policy_version"), version)
        return seconds

    def test_by_name(self) -> None:
        self.revoke_everywhere("names", str, spared="billing")

    def test_by_serial(self) -> None:
        self.revoke_everywhere("serials", serial, spared="shop#2")

    def perf_connections_close_within_five_seconds(self) -> None:
        elapsed = self.revoke_everywhere("names", str, spared="billing")
        print(f"revocation closed all connections in {elapsed:.2f} s")
        self.assertLess(elapsed, BOUND)

    def test_first_policy_in_report_mode(self) -> None:
        bed = self.enterContext(Testbed())
        check_closes(bed, connect_service(bed, "shop"), {"names": ["shop"]}, mode="report")

    def test_seeded_bug_revoked_stays_open(self) -> None:
        bed = self.enterContext(Testbed(policy(), mutant="revoked_stays_open"))
        with self.assertRaisesRegex(AssertionError, "still open: .*gRPC.*direct"):
            check_closes(bed, connect_service(bed, "shop"), {"names": ["shop"]}, patience=BOUND)

    def test_decided_transaction_finishes(self) -> None:
        # Commit takes tickets only for resources that its caller may write.
        bed = self.enterContext(Testbed(policy({"service.shop": {"write": ["*"]}})))
        begun, entry = bed.begin("shop"), unique()
        tickets = [bed.open(caller, begun, resource, insert(entry), prepare=True).verdict.ticket
                   for caller, resource in (("shop", "bank_pg"), ("billing", "bank_my"))]
        for agent in bed.agents.values():
            agent.freeze()
        self.assertEqual(bed.commit("shop", begun, tickets=tickets,
                                    acknowledgement="ACKNOWLEDGEMENT_DECIDED"), "COMMITTED")
        bed.submit(policy({"service.billing": None, "revoked": {"names": ["shop"]}}))
        self.assertEqual(stored_in(entry), [])
        for agent in bed.agents.values():
            agent.stop()
            agent.start()
        wait_until("both branches are committed", lambda: len(stored_in(entry)) == 2)
