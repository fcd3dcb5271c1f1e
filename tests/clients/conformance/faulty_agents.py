"""Two gRPC proxies of a real agent, of which one fails on request."""
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from typing import List, NamedTuple, Optional

import grpc
from assent.v1 import common_pb2, status_details_pb2

_SERVICE = "assent.v1.BranchService"


class Fault(NamedTuple):
    code: str
    reason: Optional[str] = None  # None: there is no ErrorDetail, as after a broken connection.

    def end(self, call: grpc.ServicerContext) -> None:
        code, message = grpc.StatusCode[self.code], f"fault {self.reason}"
        if self.reason:
            detail = common_pb2.ErrorDetail(reason=f"REASON_{self.reason}", retry_delay_ms=1)
            status = status_details_pb2.StatusDetails(code=code.value[0], message=message)
            status.details.add(type_url="type.googleapis.com/assent.v1.ErrorDetail",
                               value=detail.SerializeToString())
            call.set_trailing_metadata((("grpc-status-details-bin", status.SerializeToString()),))
        call.abort(code, message)


class FaultyAgents(ExitStack):
    def __init__(self, agent: str) -> None:
        super().__init__()
        self._channel = self.enter_context(grpc.insecure_channel(agent))
        self.fail([None])
        self.addresses = [self._listen(number) for number in range(2)]

    def fail(self, first: List[Optional[Fault]], second: Optional[Fault] = None) -> None:
        """The proxy that gets the next call returns the faults of `first`, and then repeats the
        last one. The other proxy always returns `second`. None forwards the call."""
        self.calls: List[str] = []  # "first" or "second"
        self._scripts = {"first": first, "second": [second]}
        self._first = -1

    def _listen(self, number: int) -> str:
        server = grpc.server(ThreadPoolExecutor(2), options=[
            ("grpc.so_reuseport", 0), ("grpc.http2.max_ping_strikes", 0)])
        server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(_SERVICE, {
            method: grpc.unary_unary_rpc_method_handler(partial(self._serve, number, method))
            for method in ("Open", "Enlist", "Execute")})])
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        self.callback(server.stop, grace=1)
        return f"127.0.0.1:{port}"

    def _serve(self, number: int, method: str, request: bytes, call: grpc.ServicerContext) -> bytes:
        if method != "Execute":
            if not self.calls:
                self._first = number
            self.calls.append("first" if number == self._first else "second")
            script = self._scripts[self.calls[-1]]
            if fault := script.pop(0) if len(script) > 1 else script[0]:
                fault.end(call)
        return bytes(self._channel.unary_unary(f"/{_SERVICE}/{method}")(request))
