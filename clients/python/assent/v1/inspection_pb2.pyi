# mypy: ignore-errors
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AccessDenial(_message.Message):
    __slots__ = ["action", "caller", "count", "missing"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    CALLER_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    MISSING_FIELD_NUMBER: _ClassVar[int]
    action: str
    caller: str
    count: int
    missing: str
    def __init__(self, caller: _Optional[str] = ..., action: _Optional[str] = ..., missing: _Optional[str] = ..., count: _Optional[int] = ...) -> None: ...

class AccessReport(_message.Message):
    __slots__ = ["denials", "unlisted", "version"]
    DENIALS_FIELD_NUMBER: _ClassVar[int]
    UNLISTED_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    denials: _containers.RepeatedCompositeFieldContainer[AccessDenial]
    unlisted: int
    version: int
    def __init__(self, version: _Optional[int] = ..., denials: _Optional[_Iterable[_Union[AccessDenial, _Mapping]]] = ..., unlisted: _Optional[int] = ...) -> None: ...

class Advice(_message.Message):
    __slots__ = ["action", "reason", "replaced", "withheld"]
    class Action(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTION_FIELD_NUMBER: _ClassVar[int]
    ACTION_UNSPECIFIED: Advice.Action
    COMMIT: Advice.Action
    INCOMPLETE: Advice.Action
    REASON_FIELD_NUMBER: _ClassVar[int]
    REPLACED_FIELD_NUMBER: _ClassVar[int]
    ROLL_BACK: Advice.Action
    UNPROVABLE: Advice.Action
    WITHHELD_FIELD_NUMBER: _ClassVar[int]
    action: Advice.Action
    reason: str
    replaced: _containers.RepeatedScalarFieldContainer[str]
    withheld: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, action: _Optional[_Union[Advice.Action, str]] = ..., reason: _Optional[str] = ..., replaced: _Optional[_Iterable[str]] = ..., withheld: _Optional[_Iterable[str]] = ...) -> None: ...

class BranchInspection(_message.Message):
    __slots__ = ["among", "evidence", "found", "gid", "locks", "prepared_ms", "rows_locked", "session", "uncleaned", "untold", "waiting", "waiting_count"]
    class Found(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    AMONG_FIELD_NUMBER: _ClassVar[int]
    ATTACHED: BranchInspection.Found
    COMMITTED: BranchInspection.Found
    EVIDENCE_FIELD_NUMBER: _ClassVar[int]
    FOUND_FIELD_NUMBER: _ClassVar[int]
    FOUND_UNSPECIFIED: BranchInspection.Found
    GID_FIELD_NUMBER: _ClassVar[int]
    LOCKS_FIELD_NUMBER: _ClassVar[int]
    PREPARED: BranchInspection.Found
    PREPARED_MS_FIELD_NUMBER: _ClassVar[int]
    ROLLED_BACK: BranchInspection.Found
    ROWS_LOCKED_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    UNCLEANED_FIELD_NUMBER: _ClassVar[int]
    UNKNOWN: BranchInspection.Found
    UNTOLD_FIELD_NUMBER: _ClassVar[int]
    WAITING_COUNT_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    among: int
    evidence: str
    found: BranchInspection.Found
    gid: str
    locks: _containers.RepeatedCompositeFieldContainer[HeldLock]
    prepared_ms: int
    rows_locked: int
    session: str
    uncleaned: int
    untold: str
    waiting: _containers.RepeatedCompositeFieldContainer[WaitingSession]
    waiting_count: int
    def __init__(self, gid: _Optional[str] = ..., found: _Optional[_Union[BranchInspection.Found, str]] = ..., evidence: _Optional[str] = ..., prepared_ms: _Optional[int] = ..., session: _Optional[str] = ..., locks: _Optional[_Iterable[_Union[HeldLock, _Mapping]]] = ..., rows_locked: _Optional[int] = ..., waiting: _Optional[_Iterable[_Union[WaitingSession, _Mapping]]] = ..., waiting_count: _Optional[int] = ..., uncleaned: _Optional[int] = ..., among: _Optional[int] = ..., untold: _Optional[str] = ...) -> None: ...

class Check(_message.Message):
    __slots__ = ["found", "level", "name", "remedy"]
    class Level(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ADVICE: Check.Level
    FOUND_FIELD_NUMBER: _ClassVar[int]
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    LEVEL_UNSPECIFIED: Check.Level
    NAME_FIELD_NUMBER: _ClassVar[int]
    OK: Check.Level
    PROBLEM: Check.Level
    REMEDY_FIELD_NUMBER: _ClassVar[int]
    found: str
    level: Check.Level
    name: str
    remedy: str
    def __init__(self, level: _Optional[_Union[Check.Level, str]] = ..., name: _Optional[str] = ..., found: _Optional[str] = ..., remedy: _Optional[str] = ...) -> None: ...

class HeldLock(_message.Message):
    __slots__ = ["mode", "rows", "table"]
    MODE_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    TABLE_FIELD_NUMBER: _ClassVar[int]
    mode: str
    rows: int
    table: str
    def __init__(self, table: _Optional[str] = ..., mode: _Optional[str] = ..., rows: _Optional[int] = ...) -> None: ...

class WaitingSession(_message.Message):
    __slots__ = ["perhaps", "session", "statement", "user", "waiting_ms"]
    PERHAPS_FIELD_NUMBER: _ClassVar[int]
    SESSION_FIELD_NUMBER: _ClassVar[int]
    STATEMENT_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    WAITING_MS_FIELD_NUMBER: _ClassVar[int]
    perhaps: bool
    session: str
    statement: str
    user: str
    waiting_ms: int
    def __init__(self, session: _Optional[str] = ..., user: _Optional[str] = ..., statement: _Optional[str] = ..., waiting_ms: _Optional[int] = ..., perhaps: bool = ...) -> None: ...
