# mypy: ignore-errors
from assent.v1 import branch_service_pb2 as _branch_service_pb2
from assent.v1 import common_pb2 as _common_pb2
from assent.v1 import transaction_service_pb2 as _transaction_service_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class BatchReply(_message.Message):
    __slots__ = ["abort", "already_committed", "applied", "failed_statement", "groups", "gtrid", "heuristic", "outcome", "pending", "results"]
    ABORT_FIELD_NUMBER: _ClassVar[int]
    ALREADY_COMMITTED_FIELD_NUMBER: _ClassVar[int]
    APPLIED_FIELD_NUMBER: _ClassVar[int]
    FAILED_STATEMENT_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    GTRID_FIELD_NUMBER: _ClassVar[int]
    HEURISTIC_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    abort: _common_pb2.Abort
    already_committed: bool
    applied: bool
    failed_statement: int
    groups: int
    gtrid: str
    heuristic: bool
    outcome: _common_pb2.Outcome
    pending: _containers.RepeatedCompositeFieldContainer[_transaction_service_pb2.PendingBranch]
    results: _containers.RepeatedCompositeFieldContainer[_branch_service_pb2.StatementResult]
    def __init__(self, gtrid: _Optional[str] = ..., outcome: _Optional[_Union[_common_pb2.Outcome, str]] = ..., applied: bool = ..., pending: _Optional[_Iterable[_Union[_transaction_service_pb2.PendingBranch, _Mapping]]] = ..., abort: _Optional[_Union[_common_pb2.Abort, _Mapping]] = ..., heuristic: bool = ..., already_committed: bool = ..., results: _Optional[_Iterable[_Union[_branch_service_pb2.StatementResult, _Mapping]]] = ..., failed_statement: _Optional[int] = ..., groups: _Optional[int] = ...) -> None: ...

class BatchRequest(_message.Message):
    __slots__ = ["client_key", "isolation", "label", "protocol", "statements", "timeout_ms"]
    CLIENT_KEY_FIELD_NUMBER: _ClassVar[int]
    ISOLATION_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    PROTOCOL_FIELD_NUMBER: _ClassVar[int]
    STATEMENTS_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    client_key: str
    isolation: _branch_service_pb2.IsolationLevel
    label: str
    protocol: _transaction_service_pb2.Protocol
    statements: _containers.RepeatedCompositeFieldContainer[BatchStatement]
    timeout_ms: int
    def __init__(self, statements: _Optional[_Iterable[_Union[BatchStatement, _Mapping]]] = ..., client_key: _Optional[str] = ..., label: _Optional[str] = ..., timeout_ms: _Optional[int] = ..., protocol: _Optional[_Union[_transaction_service_pb2.Protocol, str]] = ..., isolation: _Optional[_Union[_branch_service_pb2.IsolationLevel, str]] = ...) -> None: ...

class BatchStatement(_message.Message):
    __slots__ = ["expect", "parameters", "resource", "sql"]
    EXPECT_FIELD_NUMBER: _ClassVar[int]
    PARAMETERS_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    SQL_FIELD_NUMBER: _ClassVar[int]
    expect: int
    parameters: _containers.RepeatedCompositeFieldContainer[_common_pb2.Value]
    resource: str
    sql: str
    def __init__(self, resource: _Optional[str] = ..., sql: _Optional[str] = ..., parameters: _Optional[_Iterable[_Union[_common_pb2.Value, _Mapping]]] = ..., expect: _Optional[int] = ...) -> None: ...
