"""A message for an outbox. The limits are those that the SQL routine applies to every destination,
so that a call fails in the same way with and without test mode."""
import json
import re
import uuid
from dataclasses import dataclass
from typing import Any, Dict, Mapping, Optional, Tuple, Union

from ..errors import InvalidArgument
from .parameters import Json

Key = Union[str, int, uuid.UUID]

_HEADER_BYTES_MAX = 8192
_HEADER_NAME = re.compile(r"[A-Za-z0-9_.-]{1,64}")
_RESERVED_HEADER = re.compile("(?:webhook|assent)-.*|host|content-length|transfer-encoding|"
                              "connection|expect|authorization", re.I)
_PRINTABLE = re.compile(r"[^\x00-\x1f\x7f\ud800-\udfff]*")
_WITHOUT_NUL = re.compile(r"[^\x00\ud800-\udfff]*")
_CONTENT_TYPE = re.compile("[ -~]{1,255}")


@dataclass(frozen=True)
class Message:
    """A message that test mode has recorded. See Client.published."""

    id: str
    resource: str
    destination: str
    payload: Optional[bytes]  # None for a tombstone.
    key: Optional[str]
    content_type: Optional[str]
    headers: Mapping[str, str]
    route: Optional[str]

    @property
    def tombstone(self) -> bool:
        return self.payload is None

    def json(self) -> Any:
        """The payload, parsed as JSON."""
        if self.payload is None:
            raise InvalidArgument(f"message {self.id} is a tombstone, which has no payload: test "
                                  "`tombstone` first")
        return json.loads(self.payload)


def compose(traceparent: str, resource: str, destination: str, payload: Any, key: Optional[Key],
            content_type: Optional[str], headers: Optional[Mapping[str, str]],
            route: Optional[str], tombstone: bool) -> Message:
    """Checks and encodes the arguments of publish. `traceparent` may be empty."""
    if not (isinstance(resource, str) and resource):
        raise _wrong("resource", resource, "pass the name of the database that has the outbox")
    check_destination(destination)
    if not isinstance(tombstone, bool):
        raise _wrong("tombstone", tombstone, "pass True or False")
    if tombstone and (payload is not None or key is None):
        raise InvalidArgument("a tombstone has a key and no payload: pass only the key")
    if route is not None and not (_fits(route, _PRINTABLE, 255) and route):
        raise _wrong("route", route, "pass a string of 1 to 255 bytes without control characters")
    body, default_type = (None, None) if tombstone else _encode(payload)
    fields = _headers(headers, traceparent)
    return Message(str(uuid.uuid4()), resource, destination, body, _key(key),
                   _take_content_type(fields, content_type) or default_type, fields, route)


def check_destination(name: str) -> None:
    if not (_fits(name, _PRINTABLE, 64) and name):
        raise _wrong("destination", name, "pass the name of a [[destination]] of the agent")


def to_json(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def _wrong(name: str, value: Any, remedy: str) -> InvalidArgument:
    return InvalidArgument(f"{name} is {value!r:.100}: {remedy}")


def _fits(text: Any, pattern: "re.Pattern[str]", bytes_max: int) -> bool:
    return (isinstance(text, str) and pattern.fullmatch(text) is not None and
            len(text.encode()) <= bytes_max)


def _encode(payload: Any) -> Tuple[bytes, str]:
    """Also returns the default content type."""
    if payload is None:
        raise _wrong("payload", payload, 'pass b"" for an empty message, or tombstone=True')
    if isinstance(payload, (bytes, bytearray, memoryview)):
        return bytes(payload), "application/octet-stream"
    try:
        if isinstance(payload, str):
            return payload.encode(), "text/plain; charset=utf-8"
        value = payload.value if isinstance(payload, Json) else payload
        encoded = to_json(value).encode()
        _check_names(value)
        return encoded, "application/json"
    except (TypeError, ValueError) as error:
        raise _wrong("payload", payload, f"{error}; convert that value, or pass bytes that you "
                     "have encoded yourself") from error


def _check_names(value: Any) -> None:
    """json.dumps would turn other keys into strings."""
    if isinstance(value, dict):
        for name in value:
            if not isinstance(name, str):
                raise TypeError(f"JSON can't keep the key {name!r}, which is not a string")
        value = list(value.values())
    for element in value if isinstance(value, (list, tuple)) else ():
        _check_names(element)


def _key(key: Optional[Key]) -> Optional[str]:
    if key is None:
        return None
    text = str(key) if type(key) is int or isinstance(key, uuid.UUID) else key
    if not (isinstance(text, str) and _fits(text, _WITHOUT_NUL, 255)):
        raise _wrong("key", key, "pass an int, a UUID, or a string of at most 255 bytes without "
                     "NUL")
    return text


def _headers(given: Optional[Mapping[str, str]], traceparent: str) -> Dict[str, str]:
    if not isinstance(given, (Mapping, type(None))):
        raise _wrong("headers", given, "pass a dict of strings")
    headers = dict(given or {})
    for name, value in headers.items():
        if not _fits(name, _HEADER_NAME, 64):
            raise _wrong("a header name", name, "use 1 to 64 letters, digits or any of - _ .")
        if _RESERVED_HEADER.fullmatch(name):
            raise InvalidArgument(f"the header name {name!r} is reserved: use another")
        if not (isinstance(value, str) and _PRINTABLE.fullmatch(value)):
            raise _wrong(f"the header {name!r}", value, "pass a string without control characters")
    if traceparent and "traceparent" not in map(str.lower, headers):
        headers["traceparent"] = traceparent
    if (size := len(to_json(headers).encode())) > _HEADER_BYTES_MAX:
        raise InvalidArgument(f"the headers have {size} bytes as JSON: use at most "
                              f"{_HEADER_BYTES_MAX}")
    return headers


def _take_content_type(headers: Dict[str, str], given: Optional[str]) -> Optional[str]:
    """Removes it from the headers, if it is there."""
    found = [headers.pop(name) for name in list(headers) if name.lower() == "content-type"]
    found += [] if given is None else [given]
    if len(found) > 1:
        raise _wrong("the content type", found, "pass it only once, as content_type")
    if found and not _fits(found[0], _CONTENT_TYPE, 255):
        raise _wrong("content_type", found[0], "pass 1 to 255 printable ASCII characters")
    return found[0] if found else None
