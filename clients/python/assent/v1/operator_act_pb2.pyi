# mypy: ignore-errors
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class OperatorAct(_message.Message):
    __slots__ = ["at_ms", "chain", "ends", "found", "kind", "number", "reason", "result", "subject", "who"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACCEPT_RESOURCE: OperatorAct.Kind
    ADD_MEMBER: OperatorAct.Kind
    APPLY_POLICY: OperatorAct.Kind
    ASK: OperatorAct.Kind
    AT_MS_FIELD_NUMBER: _ClassVar[int]
    BACKUP: OperatorAct.Kind
    BACKUP_POINT: OperatorAct.Kind
    CHAIN_FIELD_NUMBER: _ClassVar[int]
    CLEAR_RESOURCE: OperatorAct.Kind
    CONFIRM_RESOURCES: OperatorAct.Kind
    DRAIN_AGENT: OperatorAct.Kind
    ENDS_FIELD_NUMBER: _ClassVar[int]
    FORGET: OperatorAct.Kind
    FOUND_FIELD_NUMBER: _ClassVar[int]
    INIT_RESOURCE: OperatorAct.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_UNSPECIFIED: OperatorAct.Kind
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    OUTBOX: OperatorAct.Kind
    PAUSE: OperatorAct.Kind
    PROMOTE_MEMBER: OperatorAct.Kind
    REASON_FIELD_NUMBER: _ClassVar[int]
    REMOVE_MEMBER: OperatorAct.Kind
    REMOVE_RESOURCE: OperatorAct.Kind
    RESOLVE_COMMIT: OperatorAct.Kind
    RESOLVE_ROLLBACK: OperatorAct.Kind
    RESULT_FIELD_NUMBER: _ClassVar[int]
    RESUME: OperatorAct.Kind
    ROLLBACK: OperatorAct.Kind
    SET_GROUPS: OperatorAct.Kind
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_LEAD: OperatorAct.Kind
    WHO_FIELD_NUMBER: _ClassVar[int]
    at_ms: int
    chain: bytes
    ends: int
    found: str
    kind: OperatorAct.Kind
    number: int
    reason: str
    result: str
    subject: str
    who: str
    def __init__(self, number: _Optional[int] = ..., ends: _Optional[int] = ..., at_ms: _Optional[int] = ..., kind: _Optional[_Union[OperatorAct.Kind, str]] = ..., who: _Optional[str] = ..., subject: _Optional[str] = ..., reason: _Optional[str] = ..., found: _Optional[str] = ..., result: _Optional[str] = ..., chain: _Optional[bytes] = ...) -> None: ...
