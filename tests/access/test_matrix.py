"""Every call, by every role, on every transport that carries it. The calls come from the .proto
files and the servers' OpenAPI descriptions, so a new call fails until it is in ALLOWED."""
import functools
import unittest
from typing import Any, Callable, Dict, Iterable, Set, Tuple

from assent_testkit.policies import policy, serial
from assent_testkit.testbed import Daemon, Testbed, hello, retry, unique
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.wire import CALLS, MULTIPLEXED, Direct, Grpc, Refused, Stream, message_type

NODE, AGENT, SERVICE, ADMIN = {"node2"}, {"agent-probe"}, {"shop"}, {"root"}
OPERATOR = {"anna"} | ADMIN
MONITOR = {"prometheus"} | OPERATOR
# Together they would be allowed every call.
REVOKED = {"old-admin", "shop#2", "agent-old"}
CALLERS = NODE | AGENT | SERVICE | MONITOR | REVOKED | {"stranger"}

# Follows docs/reference/policy.md. It must not be derived from the servers' table.
ALLOWED = {call: callers for callers, calls in [
    (SERVICE, "Batch Begin Commit Rollback StartJoin FinishJoin ReportFinished"),
    (SERVICE, "AddBranch AwaitJoin"),
    (SERVICE, "Open Execute ExecuteStream Enlist Vote"),
    (SERVICE | OPERATOR, "Attend AcquireLock ReleaseLock RenewLease CheckLock WatchLock Ask"),
    (SERVICE | MONITOR | NODE, "GetStatus Get Converse Offer"),
    (SERVICE | MONITOR, "ListLocks"),
    (MONITOR | NODE, "GetMetrics List ListPast ListMembers"),
    (MONITOR, "ListInDoubt ListOrphans ListResources ListTorn ListOutbox"),
    (OPERATOR, "ListActs Examine Forget Resolve EndTransaction Pause Resume DrainAgent"),
    (OPERATOR, "InitResource BackupPoint Backup GetPolicy ConfirmResources ClearResource"),
    (OPERATOR, "ManageOutbox"),
    (OPERATOR | NODE, "TransferLeadership"),
    (ADMIN, "AddMember PromoteMember RemoveMember SetGroups RemoveResource ApplyPolicy"),
    (ADMIN, "AcceptResource"),
    (AGENT, "Connect AskVoters"),
] for call in calls.split()}

# The errors of a call that has passed the access check.
_FROM_THE_HANDLER = {"INVALID_ARGUMENT", "NOT_FOUND", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"}


def request(call: str) -> Dict[str, Any]:
    """Most are empty, and so have no effect: the role is checked before the request."""
    requests: Dict[str, Dict[str, Any]] = {
        "Attend": {"client": 1}, "Connect": {"hello": hello(unique())},
        "Examine": {"resources": ["none"]}, "Offer": {"purpose": "DIRECT_PURPOSE_TRANSACTIONS"},
        "TransferLeadership": {"to": 99, "drain_ms": 1}, "Begin": {"timeout_ms": 10}}
    return requests.get(call, {})


def is_allowed(caller: str, attempt: Callable[[str], object]) -> bool:
    try:
        # A revoked caller's connection may be closed before the denial arrives.
        retry(lambda: attempt(caller), ["UNAVAILABLE"] if caller in REVOKED else [])
    except Refused as error:
        if error.code == "PERMISSION_DENIED":
            assert f"access denied: {caller.partition('#')[0]} may not call " in error.message
            return False
        if error.code not in _FROM_THE_HANDLER:
            raise
    return True


class Matrix(unittest.TestCase):
    bed: Testbed

    @classmethod
    def setUpClass(cls) -> None:
        everything = {"read": ["*"], "locks": ["*"]}
        cls.bed = cls.enterClassContext(Testbed(policy({
            "service.shop": {"write": ["*"], **everything}, "operator.anna": everything,
            "admin.root": everything, "admin.old-admin": everything,
            "agent.agent-probe": {"agent_ids": ["*"]}, "agent.agent-old": {"agent_ids": ["*"]},
            "revoked": {"names": ["old-admin", "agent-old"], "serials": [serial("shop#2")]}})))

    def expect(self, what: str, allowed: Set[str], attempt: Callable[[str], object]) -> None:
        with self.subTest(what):
            self.assertEqual({caller for caller in CALLERS if is_allowed(caller, attempt)}, allowed)

    def port_of(self, call: str) -> Tuple[Daemon, str]:
        if ".VoterService/" in CALLS[call][0]:
            return self.bed.pg, "voter_listen"
        return self.bed.pg if ".BranchService/" in CALLS[call][0] else self.bed.node, "listen"

    def try_calls(self, calls: Iterable[str], transport: Callable[[Grpc, str], Any]) -> None:
        connect = functools.lru_cache(maxsize=None)(Daemon.grpc)

        def attempt(call: str, caller: str) -> None:
            server, port = self.port_of(call)
            transport(connect(server, caller, port), call).call(call, **request(call))

        for call in calls:
            self.expect(call, ALLOWED[call], functools.partial(attempt, call))

    def test_every_call_has_a_rule(self) -> None:
        self.assertEqual(set(CALLS), {call for call, callers in ALLOWED.items() if callers})
        purposes = message_type("DirectRequest").DESCRIPTOR.fields_by_name["purpose"].enum_type
        self.assertEqual({name.removeprefix("DIRECT_PURPOSE_") for name in purposes.values_by_name},
                         {"UNSPECIFIED", *Direct.PURPOSES.values()})

    def test_grpc(self) -> None:
        self.try_calls(CALLS, lambda connection, _: connection)

    def test_converse(self) -> None:
        self.try_calls(MULTIPLEXED, lambda connection, _: Stream(connection))

    def test_direct(self) -> None:
        self.try_calls(Direct.PURPOSES,
                       lambda connection, call: Direct(connection, Direct.PURPOSES[call]))

    def test_offers(self) -> None:
        for purpose, call in (("BRANCHES", "Open"), ("LINK", "Connect")):
            self.expect(purpose, ALLOWED[call], lambda caller: self.port_of(call)[0].call(
                caller, "Offer", purpose=f"DIRECT_PURPOSE_{purpose}"))

    def test_http(self) -> None:
        untried = set(CALLS)
        for server in (self.bed.node, self.bed.pg):
            for call, route in server.http("root").routes().items():
                untried.remove(call)
                self.expect(call, ALLOWED[call],
                            lambda caller: server.http(caller).call(route, **request(call)))
        self.assertEqual(untried, {"Attend", "Converse", "Connect", "Offer", "AskVoters", "Backup"})

    def expect_page(self, server: Daemon, port: str, path: str, allowed: Set[str],
                    callers: Set[str] = CALLERS) -> None:
        with self.subTest(f"{server.name} {path}"):
            self.assertEqual({caller: retry(lambda: server.http(caller, port).fetch(path))[0]
                              for caller in callers},
                             {caller: 200 if caller in allowed else 403 for caller in callers})

    def test_metrics(self) -> None:
        for server in (self.bed.node, self.bed.pg):
            self.expect_page(server, "http_listen", "/metrics", MONITOR | NODE)

    def test_console(self) -> None:
        for path in ("/console/now", "/console/history", "/console/console.js"):
            self.expect_page(self.bed.node, "api_listen", path, MONITOR)

    def test_probes_and_descriptions_need_no_role(self) -> None:
        for server in (self.bed.node, self.bed.pg):
            for port, path in (("http_listen", "/healthz"), ("api_listen", "/v1/openapi.json")):
                self.expect_page(server, port, path, CALLERS, CALLERS - REVOKED)
            check = server.grpc("stranger").channel.unary_unary("/grpc.health.v1.Health/Check")
            check(b"", timeout=HANG_TIMEOUT)
        self.expect_page(self.bed.node, "http_listen", "/readyz", CALLERS, CALLERS - REVOKED)
