"""Encodes Python values as statement parameters. They are sent separately from the SQL text."""
import datetime
import ipaddress
import json
import operator
import uuid
from decimal import Decimal
from typing import Any

from ..errors import InvalidArgument
from ..v1 import common_pb2
from . import arrays

_INT64_END = 1 << 63


class Json:
    """Marks a value to be sent as JSON. Needed for lists, strings and numbers, but not dicts."""

    def __init__(self, value: Any) -> None:
        self.value = value

    def __repr__(self) -> str:
        return f"Json({self.value!r})"


def _json(value: Any) -> str:
    return json.dumps(value, ensure_ascii=False)


def _interval(value: datetime.timedelta, postgresql: bool) -> str:
    if postgresql:
        return f"{value.days} days {value.seconds} seconds {value.microseconds} microseconds"
    sign = "-" if value < datetime.timedelta(0) else ""
    value = abs(value)
    minutes, seconds = divmod(value.seconds, 60)
    hours, minutes = divmod(minutes, 60)
    return (f"{sign}{24 * value.days + hours:02}:{minutes:02}:{seconds:02}"
            f".{value.microseconds:06}")


def _text(value: Any, postgresql: bool) -> str:
    """Encodes a value that is sent as text. Raises TypeError if it has no text form."""
    if isinstance(value, str):
        return value
    if isinstance(value, datetime.timedelta):
        return _interval(value, postgresql)
    if isinstance(value, (datetime.datetime, datetime.time)):
        if value.tzinfo is not None and not postgresql:
            raise TypeError(
                "MariaDB and MySQL store no time zone: convert it to the column's time zone, "
                "then call replace(tzinfo=None)")
        return value.isoformat(" ") if isinstance(value, datetime.datetime) else value.isoformat()
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, Json):
        return _json(value.value)
    if isinstance(value, dict):
        return _json(value)
    if isinstance(value, (uuid.UUID, ipaddress.IPv4Address, ipaddress.IPv6Address,
                          ipaddress.IPv4Interface, ipaddress.IPv6Interface,
                          ipaddress.IPv4Network, ipaddress.IPv6Network)):
        return str(value)
    raise TypeError(f"no database type is known for {type(value).__name__}: convert it to text, a "
                    "number, bytes, a date or time, or wrap it in assent.Json")


def _element(value: Any) -> str:
    """The text of one element of a PostgreSQL array."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (int, float, Decimal)):
        return str(value)
    if isinstance(value, (bytes, bytearray, memoryview)):
        return "\\x" + bytes(value).hex()
    return _text(value, postgresql=True)


def _to_wire(value: Any, postgresql: bool) -> common_pb2.Value:
    if value is None:
        return common_pb2.Value()
    if isinstance(value, bool):
        return common_pb2.Value(boolean=value)
    if isinstance(value, float):
        return common_pb2.Value(real=value)
    if isinstance(value, Decimal):
        # PostgreSQL accepts NaN and Infinity as text.
        return common_pb2.Value(text=format(value, "f"), decimal=value.is_finite())
    if isinstance(value, (bytes, bytearray, memoryview)):
        return common_pb2.Value(blob=bytes(value))
    if hasattr(value, "__index__"):  # int, and integer types such as numpy's.
        number = operator.index(value)
        if -_INT64_END <= number < _INT64_END:
            return common_pb2.Value(integer=number)
        return common_pb2.Value(text=str(number), decimal=True)
    if isinstance(value, (list, tuple)):
        if not postgresql:
            raise TypeError("MariaDB and MySQL have no type for lists: give each element a "
                            "placeholder of its own, or wrap the list in assent.Json")
        return common_pb2.Value(text=arrays.write(value, _element))
    return common_pb2.Value(text=_text(value, postgresql))


def to_wire(value: Any, name: str, postgresql: bool) -> common_pb2.Value:
    """`name` identifies the parameter in error messages."""
    try:
        return _to_wire(value, postgresql)
    except (TypeError, ValueError) as error:  # Invalid Unicode, or a value with no JSON form.
        shown = repr(value)
        shown = shown if len(shown) <= 100 else shown[:100] + "..."
        raise InvalidArgument(f"parameter {name}, {shown}: {error}") from error
