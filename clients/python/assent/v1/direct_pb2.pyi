# mypy: ignore-errors
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
DIRECT_PURPOSE_BRANCHES: DirectPurpose
DIRECT_PURPOSE_LINK: DirectPurpose
DIRECT_PURPOSE_TRANSACTIONS: DirectPurpose
DIRECT_PURPOSE_UNSPECIFIED: DirectPurpose

class DirectError(_message.Message):
    __slots__ = ["code", "details", "message"]
    CODE_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    code: int
    details: bytes
    message: bytes
    def __init__(self, code: _Optional[int] = ..., message: _Optional[bytes] = ..., details: _Optional[bytes] = ...) -> None: ...

class DirectOffer(_message.Message):
    __slots__ = ["ticket"]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    ticket: str
    def __init__(self, ticket: _Optional[str] = ...) -> None: ...

class DirectRequest(_message.Message):
    __slots__ = ["client", "purpose"]
    CLIENT_FIELD_NUMBER: _ClassVar[int]
    PURPOSE_FIELD_NUMBER: _ClassVar[int]
    client: int
    purpose: DirectPurpose
    def __init__(self, purpose: _Optional[_Union[DirectPurpose, str]] = ..., client: _Optional[int] = ...) -> None: ...

class DirectPurpose(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
