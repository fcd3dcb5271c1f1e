"""In-process fake coordinators and agents with scripted replies."""
import socket
import threading
import weakref
from collections import defaultdict, deque
from concurrent.futures import ThreadPoolExecutor
from queue import Queue
from typing import Any, Callable, Deque, Dict, Iterator, List, Optional, Sequence, Tuple

import grpc
from assent.v1 import admin_service_pb2 as admin
from assent.v1 import batch_service_pb2_grpc as batch_grpc
from assent.v1 import branch_service_pb2 as work
from assent.v1 import branch_service_pb2_grpc as work_grpc
from assent.v1 import common_pb2, status_details_pb2
from assent.v1 import transaction_service_pb2 as api
from assent.v1 import transaction_service_pb2_grpc as door_grpc

# A handler that replaces the default reply. It receives the request and the call.
Answer = Callable[[Any, grpc.ServicerContext], Any]

GTRID = "bank.0000000000001.0000.00000001.00000000"


def refuse(code: grpc.StatusCode, message: str, with_detail: bool = True,
           **detail: Any) -> Answer:
    """Without a detail, the error looks like one from the gRPC library, whose effect is unknown."""
    def answer(_request: Any, call: grpc.ServicerContext) -> Any:
        if with_detail:
            status = status_details_pb2.StatusDetails(code=code.value[0], message=message)
            status.details.add(
                type_url="type.googleapis.com/assent.v1.ErrorDetail",
                value=common_pb2.ErrorDetail(**detail).SerializeToString())
            call.set_trailing_metadata((("grpc-status-details-bin", status.SerializeToString()),))
        call.abort(code, message)

    return answer


_UNIMPLEMENTED = refuse(grpc.StatusCode.UNIMPLEMENTED, "", with_detail=False)


def refuse_with(code: grpc.StatusCode, details: bytes) -> Answer:
    """These bytes are the details of the error."""
    def answer(_request: Any, call: grpc.ServicerContext) -> Any:
        call.set_trailing_metadata((("grpc-status-details-bin", details),))
        call.abort(code, "refused")

    return answer


def lost(usual: Answer) -> Answer:
    """Executes the request, and drops its reply."""
    def answer(request: Any, call: grpc.ServicerContext) -> Any:
        usual(request, call)
        call.abort(grpc.StatusCode.UNAVAILABLE, "Socket closed")

    return answer


class _Server:
    """Records requests, and replies with the next of `answers` or with the default."""

    def __init__(self) -> None:
        self.asked: List[Tuple[str, Any]] = []
        self.answers: Dict[str, Deque[Answer]] = defaultdict(deque)
        self._server = grpc.server(ThreadPoolExecutor(8))
        # A bound socket that does not listen keeps the port from other programs after stop().
        reservation = socket.socket()
        weakref.finalize(self, reservation.close)
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{reservation.getsockname()[1]}"
        self._server.add_insecure_port(self.address)
        self._register(self._server)
        self._server.start()

    def _register(self, server: grpc.Server) -> None:
        raise NotImplementedError

    def then(self, method: str, *answers: Answer) -> None:
        self.answers[method].extend(answers)

    def requests(self, method: str) -> List[Any]:
        return [request for asked, request in self.asked if asked == method]

    def _answer(self, method: str, request: Any, call: grpc.ServicerContext, usual: Answer) -> Any:
        self.asked.append((method, request))
        answers = self.answers[method]
        return (answers.popleft() if answers else usual)(request, call)

    def stop(self) -> None:
        self._server.stop(None).wait()


class Coordinator(_Server, door_grpc.TransactionServiceServicer):
    def __init__(self, kinds: Optional[Dict[str, str]] = None) -> None:
        self.kinds = kinds or {"pg": "postgresql", "my": "mariadb"}
        self.attending: "Queue[int]" = Queue()  # The client id of each Attend call.
        self.knows_attend = True
        self.token = ""
        self.checks_accounts = False
        self.status = admin.GetStatusReply(readable_record_set=1)
        self.tag: List[str] = []
        self.steps: Optional[common_pb2.BranchSteps] = None
        super().__init__()

    def _register(self, server: grpc.Server) -> None:
        door_grpc.add_TransactionServiceServicer_to_server(self, server)
        batch_grpc.add_BatchServiceServicer_to_server(self, server)
        status = grpc.unary_unary_rpc_method_handler(
            lambda request, call: self._answer("GetStatus", request, call, lambda *_: self.status),
            response_serializer=admin.GetStatusReply.SerializeToString)
        server.add_generic_rpc_handlers(
            [grpc.method_handlers_generic_handler("assent.v1.AdminService", {"GetStatus": status})])

    def Batch(self, request: Any, call: grpc.ServicerContext) -> Any:
        return self._answer("Batch", request, call, _UNIMPLEMENTED)

    def AddBranch(self, request: Any, call: grpc.ServicerContext) -> Any:
        return self._answer("AddBranch", request, call, _UNIMPLEMENTED)

    def AwaitJoin(self, request: Any, call: grpc.ServicerContext) -> Any:
        return self._answer("AwaitJoin", request, call, _UNIMPLEMENTED)

    def Begin(self, request: api.BeginRequest, call: grpc.ServicerContext) -> api.BeginReply:
        def usual(request: api.BeginRequest, _call: Any) -> api.BeginReply:
            return api.BeginReply(
                gtrid=GTRID, remaining_ms=request.timeout_ms or 60_000, protocol=request.protocol,
                token=self.token, checks_accounts=self.checks_accounts,
                branches=[self._registered(branch) for branch in request.branches])

        reply: api.BeginReply = self._answer("Begin", request, call, usual)
        return reply

    def _registered(self, branch: api.BranchRequest) -> api.RegisteredBranch:
        name = branch.resource
        statements = common_pb2.BranchStatements(
            begin=[f"begin {name}"], prepare=[f"end {name}", f"prepare {name}"], tag=self.tag,
            abandon=[f"abandon {name}"], commit=f"commit {name}", rollback=f"rollback {name}",
            steps=self.steps)
        return api.RegisteredBranch(
            gid=f"{GTRID}:{name}", resource=name, kind=self.kinds.get(name, ""),
            agent_incarnation=7,
            statements=statements if branch.HasField("app_held") else None)

    def Commit(self, request: api.CommitRequest, call: grpc.ServicerContext) -> api.CommitReply:
        def usual(_request: Any, _call: Any) -> api.CommitReply:
            return api.CommitReply(outcome=common_pb2.OUTCOME_COMMITTED, applied=True)

        reply: api.CommitReply = self._answer("Commit", request, call, usual)
        return reply

    def Rollback(self, request: api.RollbackRequest,
                 call: grpc.ServicerContext) -> api.RollbackReply:
        def usual(_request: Any, _call: Any) -> api.RollbackReply:
            return api.RollbackReply(outcome=common_pb2.OUTCOME_ABORTED)

        reply: api.RollbackReply = self._answer("Rollback", request, call, usual)
        return reply

    def Get(self, request: api.GetRequest, call: grpc.ServicerContext) -> api.GetReply:
        def usual(request: api.GetRequest, _call: Any) -> api.GetReply:
            return api.GetReply(transaction=api.Transaction(
                gtrid=request.gtrid, state=api.STATE_ACTIVE, outcome=common_pb2.OUTCOME_UNKNOWN,
                branches=[api.Branch(resource=resource, kind=kind)
                          for resource, kind in self.kinds.items()]))

        reply: api.GetReply = self._answer("Get", request, call, usual)
        return reply

    def ReportFinished(self, request: api.ReportFinishedRequest,
                       call: grpc.ServicerContext) -> api.ReportFinishedReply:
        reply: api.ReportFinishedReply = self._answer(
            "ReportFinished", request, call, lambda request, call: api.ReportFinishedReply())
        return reply

    def Attend(self, request: api.AttendRequest,
               call: grpc.ServicerContext) -> Iterator[api.AttendReply]:
        self.attending.put(request.client)
        if not self.knows_attend:
            call.abort(grpc.StatusCode.UNIMPLEMENTED, "")
        if self.answers["Attend"]:
            self.answers["Attend"].popleft()(request, call)
        ended = threading.Event()
        if not call.add_callback(ended.set):
            return  # The call has already ended.
        yield api.AttendReply()
        ended.wait()


class Agent(_Server, work_grpc.BranchServiceServicer):
    def __init__(self, resources: Sequence[str] = ("pg", "my")) -> None:
        self.resources = resources
        super().__init__()

    def _register(self, server: grpc.Server) -> None:
        work_grpc.add_BranchServiceServicer_to_server(self, server)

    def _results(self, request: Any) -> List[work.StatementResult]:
        return [work.StatementResult(rows_affected=1) for _ in request.statements]

    def Open(self, request: work.OpenRequest, call: grpc.ServicerContext) -> work.OpenReply:
        reply: work.OpenReply = self._answer("Open", request, call, self.usual_open)
        return reply

    def usual_open(self, request: work.OpenRequest, call: grpc.ServicerContext) -> work.OpenReply:
        resource = request.resource or request.gid.rpartition(":")[2]
        if resource not in self.resources:
            refuse(grpc.StatusCode.NOT_FOUND, f'this agent serves no resource "{resource}"; it '
                   f"serves: {', '.join(self.resources)}",
                   reason=common_pb2.REASON_UNKNOWN_RESOURCE)(request, call)
        return work.OpenReply(gid=f"{GTRID}:{resource}", results=self._results(request),
                              remaining_ms=60_000, verdict=self._verdict(request))

    def _verdict(self, request: Any) -> Optional[work.BranchVerdict]:
        if not request.prepare:
            return None
        ticket = common_pb2.Ticket(gid=request.gid or "opened", agent_incarnation=7)
        return work.BranchVerdict(ticket=ticket)

    def Execute(self, request: work.ExecuteRequest,
                call: grpc.ServicerContext) -> work.ExecuteReply:
        reply: work.ExecuteReply = self._answer("Execute", request, call, self.usual_execute)
        return reply

    def usual_execute(self, request: work.ExecuteRequest, _call: Any) -> work.ExecuteReply:
        return work.ExecuteReply(results=self._results(request), verdict=self._verdict(request))

    def ExecuteStream(self, request: work.ExecuteRequest, call: grpc.ServicerContext) -> Any:
        yield from self._answer("ExecuteStream", request, call,
                                lambda request, call: [work.ExecutePart(end=True)])

    def Enlist(self, request: work.EnlistRequest, call: grpc.ServicerContext) -> work.EnlistReply:
        def usual(request: work.EnlistRequest, _call: Any) -> work.EnlistReply:
            name = request.resource
            statements = common_pb2.BranchStatements(
                begin=[f"begin {name}"], prepare=[f"prepare {name}"], abandon=[f"abandon {name}"])
            return work.EnlistReply(gid=f"{GTRID}:{name}", kind="mariadb", statements=statements)

        reply: work.EnlistReply = self._answer("Enlist", request, call, usual)
        return reply
