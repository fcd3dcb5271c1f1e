"""Statement results, converted to Python types."""
import datetime
import json
import re
import uuid
from decimal import Decimal
from typing import (Any, Callable, Dict, Iterator, List, Optional, Sequence, SupportsIndex, Tuple,
                    Union, overload)

from ..v1 import branch_service_pb2, common_pb2
from . import arrays

_DATE_TIME = re.compile(r"(\d{4}-\d\d-\d\d)?[ T]?(\d\d:\d\d:\d\d)(?:\.(\d{1,6}))?"
                        r"(?:([+-]\d\d)(:\d\d)?(:\d\d)?)?")
_DURATION = re.compile(r"(?:([+-]?\d+) days?)? ?(?:([+-])?(\d+):(\d\d):(\d\d)(?:\.(\d{1,6}))?)?")


def _iso(text: str) -> str:
    """Normalizes for fromisoformat of every Python version: six fractional digits, and +HH:MM."""
    match = _DATE_TIME.fullmatch(text)
    if match is None:
        raise ValueError(text)
    date, time, fraction, hours, minutes, seconds = match.groups("")
    zone = hours + (minutes or ":00") + seconds if hours else ""
    return f"{date + ' ' if date else ''}{time}.{fraction:0<6}{zone}"


def _duration(text: str) -> datetime.timedelta:
    match = _DURATION.fullmatch(text)
    if match is None or not text:  # Months and years have no fixed length.
        raise ValueError(text)
    days, sign, hours, minutes, seconds, fraction = match.groups("")
    time = datetime.timedelta(hours=int(hours or 0), minutes=int(minutes or 0),
                              seconds=int(seconds or 0), microseconds=int(f"{fraction:0<6}"))
    return datetime.timedelta(days=int(days or 0)) + (-time if sign == "-" else time)


def _boolean(text: str) -> bool:
    return text == "t"


def _bytes(text: str) -> bytes:
    if not text.startswith("\\x"):
        raise ValueError(text)
    return bytes.fromhex(text[2:])


# Parsers by column type name. Values that arrive as numbers, booleans or bytes need none.
_READERS: Dict[str, Callable[[str], Any]] = {
    # PostgreSQL
    "numeric": Decimal,
    "date": datetime.date.fromisoformat,
    "time": lambda text: datetime.time.fromisoformat(_iso(text)),
    "timetz": lambda text: datetime.time.fromisoformat(_iso(text)),
    "timestamp": lambda text: datetime.datetime.fromisoformat(_iso(text)),
    "timestamptz": lambda text: datetime.datetime.fromisoformat(_iso(text)),
    "interval": _duration,
    "uuid": uuid.UUID,
    "json": json.loads,
    "jsonb": json.loads,
    "oid": int,
    # MariaDB and MySQL
    "DECIMAL": Decimal,
    "BIGINT": int,  # Unsigned values beyond the signed 64-bit range.
    "DATE": datetime.date.fromisoformat,
    "DATETIME": lambda text: datetime.datetime.fromisoformat(_iso(text)),
    "TIMESTAMP": lambda text: datetime.datetime.fromisoformat(_iso(text)),
    "TIME": _duration,
    "JSON": json.loads,
}

# Element parsers for PostgreSQL's array types, which the agent names by OID (pg_type.dat).
_ELEMENTS: Dict[str, Callable[[str], Any]] = {
    "oid 1000": _boolean, "oid 1001": _bytes, "oid 1005": int, "oid 1007": int, "oid 1016": int,
    "oid 1009": str, "oid 1014": str, "oid 1015": str, "oid 1021": float, "oid 1022": float,
    "oid 1115": _READERS["timestamp"], "oid 1182": _READERS["date"], "oid 1183": _READERS["time"],
    "oid 1185": _READERS["timestamptz"], "oid 1231": Decimal, "oid 2951": uuid.UUID,
    "oid 199": json.loads, "oid 3807": json.loads,
}


def _reader(column_type: str) -> Optional[Callable[[str], Any]]:
    if column_type in _ELEMENTS:
        convert = _ELEMENTS[column_type]
        return lambda text: arrays.read(text, convert)
    return _READERS.get(column_type.partition(" ")[0])


class Row(Tuple[Any, ...]):
    """A tuple whose fields also have names: row[0], row["balance"]."""

    _names: Tuple[str, ...]

    @overload
    def __getitem__(self, key: Union[SupportsIndex, str]) -> Any: ...

    @overload
    def __getitem__(self, key: slice) -> Tuple[Any, ...]: ...

    def __getitem__(self, key: Union[SupportsIndex, str, slice]) -> Any:
        if not isinstance(key, str):
            return super().__getitem__(key)
        if key not in self._names:
            raise KeyError(f"no column '{key}'; the columns are: {', '.join(self._names)}")
        return super().__getitem__(self._names.index(key))

    def as_dict(self) -> Dict[str, Any]:
        return dict(zip(self._names, self))


class Rows:
    """The result of one statement."""

    def __init__(self, columns: Tuple[str, ...], rows: List[Row], rowcount: int) -> None:
        self.columns = columns
        self.rows = rows
        # The number of rows changed, or returned by a query.
        self.rowcount = rowcount
        # The result sets of a CALL after the first. Its OUT values form the last result set.
        self.more_results: List[Rows] = []

    def __iter__(self) -> Iterator[Row]:
        return iter(self.rows)

    def one(self) -> Row:
        """The only row. Raises LookupError unless there is exactly one."""
        if len(self.rows) != 1:
            raise LookupError(f"expected one row, got {len(self.rows)}")
        return self.rows[0]

    def scalar(self) -> Any:
        """The only field of the only row."""
        row = self.one()
        if len(row) != 1:
            raise LookupError(f"expected one column, got {len(row)}: {', '.join(self.columns)}")
        return row[0]

    def __repr__(self) -> str:
        return f"<Rows rowcount={self.rowcount} columns={self.columns!r} rows={self.rows!r}>"


class RowReader:
    """Reads the rows of one result."""

    def __init__(self, columns: Sequence[branch_service_pb2.Column]) -> None:
        self.names = tuple(column.name for column in columns)
        self._readers = [_reader(column.type) for column in columns]

    def read(self, rows: Sequence[branch_service_pb2.Row]) -> List[Row]:
        return [self._row(row) for row in rows]

    def _row(self, wire: branch_service_pb2.Row) -> Row:
        row = Row(_field(value, reader) for value, reader in zip(wire.values, self._readers))
        row._names = self.names
        return row


def _field(value: common_pb2.Value, reader: Optional[Callable[[str], Any]]) -> Any:
    kind = value.WhichOneof("kind")
    if kind is None:
        return None
    field = getattr(value, kind)
    if kind != "text" or reader is None:
        return field
    try:
        return reader(field)
    except (ValueError, ArithmeticError):
        return field  # Values with no Python equivalent, such as 'infinity', stay text.


def read_set(result: Union[branch_service_pb2.StatementResult,
                           branch_service_pb2.ResultSet]) -> Rows:
    reader = RowReader(result.columns)
    rows = reader.read(result.rows)
    return Rows(reader.names, rows, len(rows))


def read_rows(result: branch_service_pb2.StatementResult) -> Rows:
    rows = read_set(result)
    rows.rowcount = result.rows_affected or rows.rowcount
    rows.more_results = [read_set(more) for more in result.more_results]
    return rows
