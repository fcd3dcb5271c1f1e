"""The conversion of Python values to parameters and from results."""
import datetime
import enum
import unittest
import uuid
from decimal import Decimal
from typing import Any, List

import assent
from assent._values import arrays
from assent._values.parameters import to_wire
from assent._values.placeholders import collect, to_native
from assent._values.results import read_rows
from assent.v1 import branch_service_pb2 as work
from assent.v1.common_pb2 import Value

UTC = datetime.timezone.utc


class Colour(enum.IntEnum):
    RED = 3


class Parameters(unittest.TestCase):
    def test_each_type_has_its_form(self) -> None:
        for given, expected in (
                (None, Value()),
                (True, Value(boolean=True)),
                (-5, Value(integer=-5)),
                (Colour.RED, Value(integer=3)),
                (2 ** 64 - 1, Value(text="18446744073709551615", decimal=True)),
                (0.1, Value(real=0.1)),
                (Decimal("12.50"), Value(text="12.50", decimal=True)),
                (Decimal("1E+3"), Value(text="1000", decimal=True)),
                ("'; DROP TABLE x; --", Value(text="'; DROP TABLE x; --")),
                (b"\x00\xff", Value(blob=b"\x00\xff")),
                (bytearray(b"a"), Value(blob=b"a")),
                (datetime.date(2024, 2, 29), Value(text="2024-02-29")),
                (datetime.datetime(2024, 2, 29, 1, 2, 3), Value(text="2024-02-29 01:02:03")),
                (datetime.time(1, 2, 3, 4), Value(text="01:02:03.000004")),
                (uuid.UUID(int=1), Value(text="00000000-0000-0000-0000-000000000001")),
                ({"a": ["ü"]}, Value(text='{"a": ["ü"]}')),
                (assent.Json([1, "b"]), Value(text='[1, "b"]'))):
            for postgresql in (True, False):
                self.assertEqual(to_wire(given, "1", postgresql), expected, given)

    def test_database_specific_encodings(self) -> None:
        duration = datetime.timedelta(days=-1, seconds=3661, microseconds=5)
        self.assertEqual(to_wire(duration, "1", True).text,
                         "-1 days 3661 seconds 5 microseconds")
        self.assertEqual(to_wire(duration, "1", False).text, "-22:58:58.999995")
        aware = datetime.datetime(2024, 1, 1, tzinfo=UTC)
        self.assertEqual(to_wire(aware, "1", True).text, "2024-01-01 00:00:00+00:00")
        self.assertEqual(to_wire([1, None, 'a"b\\'], "1", True).text, '{"1",NULL,"a\\"b\\\\"}')

    def test_errors_name_the_parameter_and_the_remedy(self) -> None:
        for given, postgresql, words in (
                (object(), True, "parameter 7, <object object"),
                (object(), True, "wrap it in assent.Json"),
                ([1, 2], False, "parameter 7, [1, 2]: MariaDB and MySQL have no"),
                (datetime.datetime(2024, 1, 1, tzinfo=UTC), False, "replace(tzinfo=None)"),
                ({"a": object()}, True, "not JSON serializable"),
                ("\ud800", True, "parameter 7")):
            with self.assertRaises(assent.InvalidArgument) as raised:
                to_wire(given, "7", postgresql)
            self.assertIn(words, str(raised.exception))


class Placeholders(unittest.TestCase):
    def native(self, sql: str, *parameters: Any, postgresql: bool = True) -> Any:
        text, bound = to_native(sql, collect(parameters), postgresql)
        return text, [value for _, value in bound]

    def test_same_statement_for_every_database(self) -> None:
        sql = "UPDATE a SET b = b %% %s WHERE c IN (%s,%s)"
        self.assertEqual(self.native(sql, 1, 2, 3),
                         ("UPDATE a SET b = b % $1 WHERE c IN ($2,$3)", [1, 2, 3]))
        self.assertEqual(self.native(sql, [1, 2, 3], postgresql=False),
                         ("UPDATE a SET b = b % ? WHERE c IN (?,?)", [1, 2, 3]))

    def test_names(self) -> None:
        self.assertEqual(self.native("SELECT %(b)s, %(a)s::int, %(b)s", {"a": 1, "b": 2}),
                         ("SELECT $1, $2::int, $3", [2, 1, 2]))

    def test_text_without_placeholders_is_left_alone(self) -> None:
        like = "SELECT 1 FROM a WHERE b LIKE '%sam%'"
        self.assertEqual(self.native(like), (like, []))
        own = "SELECT $1::int % 2"
        self.assertEqual(self.native(own, 5), (own, [5]))

    def test_list_as_one_value(self) -> None:
        self.assertEqual(self.native("SELECT 1 WHERE a = ANY(%s)", ([1, 2],)),
                         ("SELECT 1 WHERE a = ANY($1)", [[1, 2]]))

    def test_mistakes(self) -> None:
        for sql, parameters, words in (
                ("SELECT %s, %s", (1,), "has 2 %s, and 1 parameters were given"),
                ("SELECT %s", (1, 2), "has 1 %s, and 2 parameters were given; for a list as one"),
                ("SELECT '%s'", (1,), "%s without quotes"),
                ("SELECT %s WHERE a LIKE '%sam'", (1, 2), "'%sa' at character 25"),
                ("SELECT %s % 2", (1,), "write %% for a percent sign"),
                ("SELECT %(a)s", ({"b": 1},), "no parameter 'a' for %(a)s; the keys are: b"),
                ("SELECT %(a)s, %s", ({"a": 1},), "do not mix"),
                ("SELECT %(a)s", (1,), "%(name)s with a dict")):
            with self.assertRaises(assent.InvalidArgument) as raised:
                self.native(sql, *parameters)
            self.assertIn(words, str(raised.exception))


class Results(unittest.TestCase):
    def read(self, column_type: str, value: Value) -> Any:
        return read_rows(work.StatementResult(
            columns=[work.Column(name="x", type=column_type)],
            rows=[work.Row(values=[value])])).scalar()

    def test_text_is_converted_by_column_type(self) -> None:
        day, hours = datetime.timedelta(days=1), datetime.timedelta(hours=2, minutes=3, seconds=4)
        for column_type, text, expected in (
                ("numeric", "12.50", Decimal("12.50")),
                ("DECIMAL UNSIGNED", "0.10", Decimal("0.10")),
                ("BIGINT UNSIGNED", "18446744073709551615", 2 ** 64 - 1),
                ("date", "2024-02-29", datetime.date(2024, 2, 29)),
                ("timestamp", "2024-02-29 01:02:03.5",
                 datetime.datetime(2024, 2, 29, 1, 2, 3, 500_000)),
                ("timestamptz", "2024-02-29 01:02:03+00",
                 datetime.datetime(2024, 2, 29, 1, 2, 3, tzinfo=UTC)),
                ("timestamptz", "2024-02-29 01:02:03+05:30",
                 datetime.datetime(2024, 2, 28, 19, 32, 3, tzinfo=UTC)),
                ("DATETIME", "2024-02-29 01:02:03.000", datetime.datetime(2024, 2, 29, 1, 2, 3)),
                ("time", "01:02:03.25", datetime.time(1, 2, 3, 250_000)),
                ("interval", "1 day 02:03:04", day + hours),
                ("interval", "-1 days +02:03:04", hours - day),
                ("interval", "3 days", 3 * day),
                ("TIME", "-26:03:04", -(day + hours)),
                ("uuid", "00000000-0000-0000-0000-000000000001", uuid.UUID(int=1)),
                ("jsonb", '{"a": [1, null]}', {"a": [1, None]}),
                ("oid 1007", "{1,NULL,3}", [1, None, 3]),
                ("oid 1009", '{{"a,\\"b",c},{NULL,"NULL"}}', [['a,"b', "c"], [None, "NULL"]]),
                ("oid 1000", "[0:1]={t,f}", [True, False]),
                ("oid 1009", "{}", []),
                ("text", "2024-02-29", "2024-02-29")):
            found = self.read(column_type, Value(text=text))
            self.assertEqual((found, type(found)), (expected, type(expected)), text)

    def test_value_without_a_python_equivalent_stays_text(self) -> None:
        for column_type, text in (("timestamp", "infinity"), ("date", "0044-03-15 BC"),
                                  ("DATE", "0000-00-00"), ("interval", "1 mon"),
                                  ("oid 1007", "{1,")):
            self.assertEqual(self.read(column_type, Value(text=text)), text)

    def test_other_values_are_returned_unchanged(self) -> None:
        for value, expected in ((Value(), None), (Value(integer=0), 0), (Value(real=0), 0.0),
                                (Value(boolean=False), False), (Value(blob=b""), b"")):
            self.assertEqual(self.read("numeric", value), expected)

    def test_arrays_round_trip(self) -> None:
        cases: List[List[Any]] = [[], ["", " ", "a,b", "{}", "\\", '"', "NULL", None, "ü"],
                                  [["a"], ["b"]]]
        for items in cases:
            self.assertEqual(arrays.read(arrays.write(items, str), str), items)

    def test_rows_have_names(self) -> None:
        rows = read_rows(work.StatementResult(
            columns=[work.Column(name="id", type="int8"), work.Column(name="name", type="text")],
            rows=[work.Row(values=[Value(integer=1), Value(text="a")])], rows_affected=1))
        row = rows.one()
        self.assertEqual(row, (1, "a"))
        self.assertEqual((row["name"], row[0], row.as_dict()), ("a", 1, {"id": 1, "name": "a"}))
        with self.assertRaisesRegex(KeyError, "no column 'nam'; the columns are: id, name"):
            row["nam"]
        with self.assertRaisesRegex(LookupError, "expected one column, got 2: id, name"):
            rows.scalar()


if __name__ == "__main__":
    unittest.main()
