# mypy: ignore-errors
from assent.v1 import common_pb2 as _common_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
ISOLATION_LEVEL_READ_COMMITTED: IsolationLevel
ISOLATION_LEVEL_REPEATABLE_READ: IsolationLevel
ISOLATION_LEVEL_SERIALIZABLE: IsolationLevel
ISOLATION_LEVEL_UNSPECIFIED: IsolationLevel

class BranchRefusal(_message.Message):
    __slots__ = ["cause", "database_code", "message"]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    DATABASE_CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    cause: _common_pb2.BranchCause
    database_code: str
    message: str
    def __init__(self, cause: _Optional[_Union[_common_pb2.BranchCause, str]] = ..., database_code: _Optional[str] = ..., message: _Optional[str] = ...) -> None: ...

class BranchVerdict(_message.Message):
    __slots__ = ["refusal", "ticket"]
    REFUSAL_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    refusal: BranchRefusal
    ticket: _common_pb2.Ticket
    def __init__(self, ticket: _Optional[_Union[_common_pb2.Ticket, _Mapping]] = ..., refusal: _Optional[_Union[BranchRefusal, _Mapping]] = ...) -> None: ...

class Column(_message.Message):
    __slots__ = ["name", "type"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    name: str
    type: str
    def __init__(self, name: _Optional[str] = ..., type: _Optional[str] = ...) -> None: ...

class EnlistReply(_message.Message):
    __slots__ = ["gid", "kind", "remaining_ms", "statements"]
    GID_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    REMAINING_MS_FIELD_NUMBER: _ClassVar[int]
    STATEMENTS_FIELD_NUMBER: _ClassVar[int]
    gid: str
    kind: str
    remaining_ms: int
    statements: _common_pb2.BranchStatements
    def __init__(self, gid: _Optional[str] = ..., statements: _Optional[_Union[_common_pb2.BranchStatements, _Mapping]] = ..., remaining_ms: _Optional[int] = ..., kind: _Optional[str] = ...) -> None: ...

class EnlistRequest(_message.Message):
    __slots__ = ["again", "app_held", "gtrid", "open_id", "resource", "role", "token"]
    AGAIN_FIELD_NUMBER: _ClassVar[int]
    APP_HELD_FIELD_NUMBER: _ClassVar[int]
    GTRID_FIELD_NUMBER: _ClassVar[int]
    OPEN_ID_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    again: str
    app_held: _common_pb2.AppHeld
    gtrid: str
    open_id: str
    resource: str
    role: str
    token: str
    def __init__(self, gtrid: _Optional[str] = ..., resource: _Optional[str] = ..., open_id: _Optional[str] = ..., app_held: _Optional[_Union[_common_pb2.AppHeld, _Mapping]] = ..., role: _Optional[str] = ..., again: _Optional[str] = ..., token: _Optional[str] = ...) -> None: ...

class ExecutePart(_message.Message):
    __slots__ = ["columns", "end", "error", "more_results", "rows", "rows_affected"]
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    MORE_RESULTS_FIELD_NUMBER: _ClassVar[int]
    ROWS_AFFECTED_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    columns: _containers.RepeatedCompositeFieldContainer[Column]
    end: bool
    error: StatementError
    more_results: _containers.RepeatedCompositeFieldContainer[ResultSet]
    rows: _containers.RepeatedCompositeFieldContainer[Row]
    rows_affected: int
    def __init__(self, columns: _Optional[_Iterable[_Union[Column, _Mapping]]] = ..., rows: _Optional[_Iterable[_Union[Row, _Mapping]]] = ..., end: bool = ..., rows_affected: _Optional[int] = ..., error: _Optional[_Union[StatementError, _Mapping]] = ..., more_results: _Optional[_Iterable[_Union[ResultSet, _Mapping]]] = ...) -> None: ...

class ExecuteReply(_message.Message):
    __slots__ = ["results", "verdict"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[StatementResult]
    verdict: BranchVerdict
    def __init__(self, results: _Optional[_Iterable[_Union[StatementResult, _Mapping]]] = ..., verdict: _Optional[_Union[BranchVerdict, _Mapping]] = ...) -> None: ...

class ExecuteRequest(_message.Message):
    __slots__ = ["gid", "prepare", "seq", "statements"]
    GID_FIELD_NUMBER: _ClassVar[int]
    PREPARE_FIELD_NUMBER: _ClassVar[int]
    SEQ_FIELD_NUMBER: _ClassVar[int]
    STATEMENTS_FIELD_NUMBER: _ClassVar[int]
    gid: str
    prepare: bool
    seq: int
    statements: _containers.RepeatedCompositeFieldContainer[Statement]
    def __init__(self, gid: _Optional[str] = ..., seq: _Optional[int] = ..., statements: _Optional[_Iterable[_Union[Statement, _Mapping]]] = ..., prepare: bool = ...) -> None: ...

class OpenReply(_message.Message):
    __slots__ = ["gid", "remaining_ms", "results", "verdict"]
    GID_FIELD_NUMBER: _ClassVar[int]
    REMAINING_MS_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    gid: str
    remaining_ms: int
    results: _containers.RepeatedCompositeFieldContainer[StatementResult]
    verdict: BranchVerdict
    def __init__(self, gid: _Optional[str] = ..., results: _Optional[_Iterable[_Union[StatementResult, _Mapping]]] = ..., remaining_ms: _Optional[int] = ..., verdict: _Optional[_Union[BranchVerdict, _Mapping]] = ...) -> None: ...

class OpenRequest(_message.Message):
    __slots__ = ["agent_incarnation", "gid", "gtrid", "isolation", "lock_timeout_ms", "open_id", "prepare", "read_only", "remaining_ms", "resource", "statements", "token"]
    AGENT_INCARNATION_FIELD_NUMBER: _ClassVar[int]
    GID_FIELD_NUMBER: _ClassVar[int]
    GTRID_FIELD_NUMBER: _ClassVar[int]
    ISOLATION_FIELD_NUMBER: _ClassVar[int]
    LOCK_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    OPEN_ID_FIELD_NUMBER: _ClassVar[int]
    PREPARE_FIELD_NUMBER: _ClassVar[int]
    READ_ONLY_FIELD_NUMBER: _ClassVar[int]
    REMAINING_MS_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    STATEMENTS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    agent_incarnation: int
    gid: str
    gtrid: str
    isolation: IsolationLevel
    lock_timeout_ms: int
    open_id: str
    prepare: bool
    read_only: bool
    remaining_ms: int
    resource: str
    statements: _containers.RepeatedCompositeFieldContainer[Statement]
    token: str
    def __init__(self, gtrid: _Optional[str] = ..., resource: _Optional[str] = ..., open_id: _Optional[str] = ..., isolation: _Optional[_Union[IsolationLevel, str]] = ..., read_only: bool = ..., lock_timeout_ms: _Optional[int] = ..., statements: _Optional[_Iterable[_Union[Statement, _Mapping]]] = ..., gid: _Optional[str] = ..., remaining_ms: _Optional[int] = ..., prepare: bool = ..., agent_incarnation: _Optional[int] = ..., token: _Optional[str] = ...) -> None: ...

class ResultSet(_message.Message):
    __slots__ = ["columns", "rows"]
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    columns: _containers.RepeatedCompositeFieldContainer[Column]
    rows: _containers.RepeatedCompositeFieldContainer[Row]
    def __init__(self, columns: _Optional[_Iterable[_Union[Column, _Mapping]]] = ..., rows: _Optional[_Iterable[_Union[Row, _Mapping]]] = ...) -> None: ...

class Row(_message.Message):
    __slots__ = ["values"]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    values: _containers.RepeatedCompositeFieldContainer[_common_pb2.Value]
    def __init__(self, values: _Optional[_Iterable[_Union[_common_pb2.Value, _Mapping]]] = ...) -> None: ...

class Statement(_message.Message):
    __slots__ = ["expect", "keep_on_error", "parameters", "sql"]
    EXPECT_FIELD_NUMBER: _ClassVar[int]
    KEEP_ON_ERROR_FIELD_NUMBER: _ClassVar[int]
    PARAMETERS_FIELD_NUMBER: _ClassVar[int]
    SQL_FIELD_NUMBER: _ClassVar[int]
    expect: int
    keep_on_error: bool
    parameters: _containers.RepeatedCompositeFieldContainer[_common_pb2.Value]
    sql: str
    def __init__(self, sql: _Optional[str] = ..., parameters: _Optional[_Iterable[_Union[_common_pb2.Value, _Mapping]]] = ..., keep_on_error: bool = ..., expect: _Optional[int] = ...) -> None: ...

class StatementError(_message.Message):
    __slots__ = ["branch_doomed", "cause", "database_code", "message"]
    BRANCH_DOOMED_FIELD_NUMBER: _ClassVar[int]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    DATABASE_CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    branch_doomed: bool
    cause: _common_pb2.BranchCause
    database_code: str
    message: str
    def __init__(self, cause: _Optional[_Union[_common_pb2.BranchCause, str]] = ..., database_code: _Optional[str] = ..., message: _Optional[str] = ..., branch_doomed: bool = ...) -> None: ...

class StatementResult(_message.Message):
    __slots__ = ["columns", "error", "more_results", "rows", "rows_affected"]
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    MORE_RESULTS_FIELD_NUMBER: _ClassVar[int]
    ROWS_AFFECTED_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    columns: _containers.RepeatedCompositeFieldContainer[Column]
    error: StatementError
    more_results: _containers.RepeatedCompositeFieldContainer[ResultSet]
    rows: _containers.RepeatedCompositeFieldContainer[Row]
    rows_affected: int
    def __init__(self, columns: _Optional[_Iterable[_Union[Column, _Mapping]]] = ..., rows: _Optional[_Iterable[_Union[Row, _Mapping]]] = ..., rows_affected: _Optional[int] = ..., error: _Optional[_Union[StatementError, _Mapping]] = ..., more_results: _Optional[_Iterable[_Union[ResultSet, _Mapping]]] = ...) -> None: ...

class VoteReply(_message.Message):
    __slots__ = ["verdict"]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    verdict: BranchVerdict
    def __init__(self, verdict: _Optional[_Union[BranchVerdict, _Mapping]] = ...) -> None: ...

class VoteRequest(_message.Message):
    __slots__ = ["app_held", "gid", "token"]
    APP_HELD_FIELD_NUMBER: _ClassVar[int]
    GID_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    app_held: _common_pb2.AppHeld
    gid: str
    token: str
    def __init__(self, gid: _Optional[str] = ..., app_held: _Optional[_Union[_common_pb2.AppHeld, _Mapping]] = ..., token: _Optional[str] = ...) -> None: ...

class IsolationLevel(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
