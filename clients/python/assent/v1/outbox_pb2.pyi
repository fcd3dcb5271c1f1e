# mypy: ignore-errors
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ListOutboxRequest(_message.Message):
    __slots__ = ["blocked", "destination", "limit", "resource"]
    BLOCKED_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    blocked: bool
    destination: str
    limit: int
    resource: str
    def __init__(self, resource: _Optional[str] = ..., destination: _Optional[str] = ..., blocked: bool = ..., limit: _Optional[int] = ...) -> None: ...

class ManageOutboxRequest(_message.Message):
    __slots__ = ["action", "destination", "gtrid", "id", "payload", "reason", "resource"]
    class Action(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTION_FIELD_NUMBER: _ClassVar[int]
    ACTION_UNSPECIFIED: ManageOutboxRequest.Action
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    DISCARD: ManageOutboxRequest.Action
    GTRID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    INSTALL_INBOX: ManageOutboxRequest.Action
    INSTALL_OUTBOX: ManageOutboxRequest.Action
    PAUSE: ManageOutboxRequest.Action
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RELEASE: ManageOutboxRequest.Action
    REMOVE: ManageOutboxRequest.Action
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    RESUME: ManageOutboxRequest.Action
    RETRY: ManageOutboxRequest.Action
    SHOW: ManageOutboxRequest.Action
    action: ManageOutboxRequest.Action
    destination: str
    gtrid: str
    id: str
    payload: bool
    reason: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., action: _Optional[_Union[ManageOutboxRequest.Action, str]] = ..., destination: _Optional[str] = ..., id: _Optional[str] = ..., gtrid: _Optional[str] = ..., payload: bool = ..., reason: _Optional[str] = ...) -> None: ...

class OutboxDestination(_message.Message):
    __slots__ = ["blocked_keys", "messages", "name", "oldest_age_ms", "paused", "problem"]
    BLOCKED_KEYS_FIELD_NUMBER: _ClassVar[int]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OLDEST_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    blocked_keys: int
    messages: int
    name: str
    oldest_age_ms: int
    paused: bool
    problem: str
    def __init__(self, name: _Optional[str] = ..., paused: bool = ..., messages: _Optional[int] = ..., oldest_age_ms: _Optional[int] = ..., blocked_keys: _Optional[int] = ..., problem: _Optional[str] = ...) -> None: ...

class OutboxMessage(_message.Message):
    __slots__ = ["action", "age_ms", "blocked_by", "failures", "headers", "id", "key", "operation", "payload", "payload_bytes", "sealed_by"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    BLOCKED_BY_FIELD_NUMBER: _ClassVar[int]
    FAILURES_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    PAYLOAD_BYTES_FIELD_NUMBER: _ClassVar[int]
    PAYLOAD_FIELD_NUMBER: _ClassVar[int]
    SEALED_BY_FIELD_NUMBER: _ClassVar[int]
    action: str
    age_ms: int
    blocked_by: str
    failures: int
    headers: _containers.RepeatedScalarFieldContainer[str]
    id: str
    key: bytes
    operation: str
    payload: bytes
    payload_bytes: int
    sealed_by: str
    def __init__(self, id: _Optional[str] = ..., key: _Optional[bytes] = ..., operation: _Optional[str] = ..., action: _Optional[str] = ..., payload_bytes: _Optional[int] = ..., age_ms: _Optional[int] = ..., sealed_by: _Optional[str] = ..., failures: _Optional[int] = ..., blocked_by: _Optional[str] = ..., payload: _Optional[bytes] = ..., headers: _Optional[_Iterable[str]] = ...) -> None: ...

class OutboxReply(_message.Message):
    __slots__ = ["changed", "destinations", "messages", "unregistered"]
    CHANGED_FIELD_NUMBER: _ClassVar[int]
    DESTINATIONS_FIELD_NUMBER: _ClassVar[int]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    UNREGISTERED_FIELD_NUMBER: _ClassVar[int]
    changed: int
    destinations: _containers.RepeatedCompositeFieldContainer[OutboxDestination]
    messages: _containers.RepeatedCompositeFieldContainer[OutboxMessage]
    unregistered: str
    def __init__(self, destinations: _Optional[_Iterable[_Union[OutboxDestination, _Mapping]]] = ..., messages: _Optional[_Iterable[_Union[OutboxMessage, _Mapping]]] = ..., changed: _Optional[int] = ..., unregistered: _Optional[str] = ...) -> None: ...
