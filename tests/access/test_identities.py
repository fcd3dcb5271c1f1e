"""How a connection gets its role: URI SANs, Unix sockets, tickets and the peer port."""
import os
import pwd
import unittest

from assent_testkit.policies import SHOP_URI, certificate, policy
from assent_testkit.testbed import Daemon, Testbed, denied, insert, retry, stored_in, unique
from assent_testkit.waiting import wait_until
from assent_testkit.wire import Direct, Stream


class Identities(unittest.TestCase):
    def test_uri_precedes_the_common_name(self) -> None:
        bed = self.enterContext(Testbed(policy({"monitor.pod": {}})))
        bed.node.call("pod", "List")
        with denied(SHOP_URI):
            bed.begin("pod")
        bed.apply(policy({"monitor.pod": {}, "service.shop": {"identities": [SHOP_URI, "shop"]}}))
        with denied():
            bed.node.call("pod", "List")
        self.assertEqual(bed.commit("shop", bed.begin("pod")), "COMMITTED")
        Direct(bed.node.grpc("pod"), "TRANSACTIONS").call("Begin")
        bed.node.http("pod").call(("post", "/v1/transactions"))

    def test_unix_socket(self) -> None:
        bed = Testbed(policy())
        bed.pg.options["listen"] = f"unix:{bed.directory}/socket"
        self.enterContext(bed)
        user = f"unix:{pwd.getpwuid(os.geteuid()).pw_name}"
        with denied(f"{user} may not call Open"):
            bed.open("", bed.begin("shop"), "bank_pg")
        for identity in (user, f"unix:{os.geteuid()}"):
            bed.apply(policy({"service.shop": {"identities": ["shop", identity],
                                               "write": ["bank_pg"]}}))
            begun, entry = bed.begin("shop"), unique()
            gid = bed.open("", begun, "bank_pg", token="").gid
            Direct(bed.pg.grpc(""), "BRANCHES").call("Execute", gid=gid, seq=1,
                                                     statements=[{"sql": insert(entry)}])
            self.assertEqual(bed.commit("shop", begun), "COMMITTED")
            self.assertEqual(stored_in(entry), ["bank_pg"])

    def test_plaintext_is_anonymous(self) -> None:
        bed = self.enterContext(Testbed(policy(), tls_mode="prefer"))
        with denied("anonymous"):
            bed.node.call("", "GetStatus")
        with denied("anonymous"):
            bed.node.http("").call(("get", "/v1/status"))
        self.assertEqual(bed.node.http("", "http_listen").fetch("/metrics")[0], 403)

    def test_direct_connection_has_the_role_that_requested_its_ticket(self) -> None:
        bed = self.enterContext(Testbed(policy()))
        with denied("prometheus may not call Begin"):
            Direct(bed.node.grpc("prometheus"), "TRANSACTIONS", certificate("shop")).call("Begin")

    def test_open_connections_follow_the_policy(self) -> None:
        bed = self.enterContext(Testbed())
        node, agent = bed.node.grpc("shop"), bed.pg.grpc("shop")
        to_node = [node.call, Stream(node).call, Direct(node, "TRANSACTIONS").call]
        to_agent = [agent.call, Direct(agent, "BRANCHES").call]
        for _ in range(2):  # Without a policy, then with one.
            gtrids = [call("Begin").gtrid for call in to_node]
            for call in to_agent:
                call("Open", gtrid=gtrids[0], resource="bank_pg", open_id=unique())
            bed.apply(policy({"service.shop": None, "monitor.shop": {}}), force=True)
            for calls, name in ((to_node, "Begin"), (to_agent, "Open"), (to_agent, "Execute")):
                for call in calls:
                    with denied(f"shop may not call {name}"):
                        call(name)
            bed.apply(policy())


class PeerPort(unittest.TestCase):
    def setUp(self) -> None:
        self.bed = self.enterContext(Testbed(policy({"monitor.node5": {}})))

    def add_refused_learner(self, number: int) -> Daemon:
        bed, node = self.bed, self.bed.new_node(number)
        node.initialize("--join")
        node.start()
        before = bed.node.denials()
        bed.ctl("root", "member", "add", str(number), node.options["peer_listen"],
                node.options["listen"])
        wait_until("the leader has refused it twice", lambda: bed.node.denials() >= before + 2)
        self.assertRegex(bed.node.log.read_text(), f"access_denied.*{node.name}")
        self.assertFalse(bed.node.metric(f'peer_connects_total{{peer="{number}"}}'))
        self.assertEqual(bed.node.call("root", "ListMembers").members[-1].match_index, 0)
        for file in (bed.directory / node.name).rglob("*"):
            self.assertFalse(file.is_file() and b"[admin.root]" in file.read_bytes(), file)
        return node

    def test_node_gets_the_log_once_it_has_the_role(self) -> None:
        node = self.add_refused_learner(5)
        node.wait_for("access_policy_version", self.bed.apply(policy({"node.node5": {}}), True))

    def test_extra_peers_admits_only_to_the_peer_port(self) -> None:
        node, leader = self.add_refused_learner(4), self.bed.node
        leader.stop()
        leader.options["extra_peers"] = ["node4"]
        leader.start()
        node.wait_for("access_policy_version", 1)
        with denied():
            retry(lambda: leader.call("node4", "List"))
