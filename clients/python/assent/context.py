"""Propagates a transaction from one service to another."""
import re
from typing import Any, Iterable, Mapping, Tuple, Union

from .errors import InvalidArgument

# The HTTP header and gRPC metadata key.
HEADER = "assent-transaction"

# The text itself, or the headers or metadata of a call.
Carrier = Union[str, Mapping[str, Any], Iterable[Tuple[str, Any]]]

_BYTES_MAX = 256
_GTRID = re.compile(r"[A-Za-z0-9_.:-]{1,64}")
_REMAINING = "remaining-ms="
_DAY_MS = 24 * 60 * 60 * 1000


def write(gtrid: str, remaining: float) -> str:
    return f"{gtrid};{_REMAINING}{int(1000 * remaining)}"


def parse(carrier: Carrier) -> Tuple[str, float]:
    """The gtrid, and the seconds left until its deadline. Fields that are not known are skipped."""
    text = carrier if isinstance(carrier, str) else _find(carrier)
    if len(text) > _BYTES_MAX:
        raise _wrong(text[:_BYTES_MAX], f"it has more than {_BYTES_MAX} characters")
    gtrid, *fields = text.split(";")
    if _GTRID.fullmatch(gtrid) is None:
        raise _wrong(text, "it does not begin with a gtrid")
    for field in fields:
        if field.startswith(_REMAINING):
            number = field[len(_REMAINING):]
            if number.isascii() and number.isdigit() and int(number) <= _DAY_MS:
                return gtrid, int(number) / 1000
            raise _wrong(text, f"'{field}' must be from 0 to {_DAY_MS}")
    raise _wrong(text, f"it lacks {_REMAINING}<number>")


def _find(carrier: Union[Mapping[str, Any], Iterable[Tuple[str, Any]]]) -> str:
    pairs = carrier.items() if hasattr(carrier, "items") else carrier
    for key, value in pairs:
        if key.lower() in (HEADER, HEADER.encode()):
            return value.decode("ascii", "replace") if isinstance(value, bytes) else str(value)
    raise InvalidArgument(f"the header '{HEADER}' is missing: call this service in a transaction, "
                          "with Transaction.headers()")


def _wrong(text: str, why: str) -> InvalidArgument:
    return InvalidArgument(f"{text!r} is not a valid transaction context: {why}; pass the result "
                           "of Transaction.headers() unchanged")
