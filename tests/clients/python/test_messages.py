# mypy: allow-untyped-decorators
"""The arguments of publish, and the messages that test mode records without a database."""
import asyncio
import datetime
import uuid
from contextlib import suppress
from decimal import Decimal
from typing import Any, Dict

import assent
import pytest

TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


def recorded(payload: Any = None, traceparent: str = "", **options: Any) -> assent.Message:
    client = assent.Client(test_mode=True)
    with client.transaction(traceparent=traceparent) as tx:
        returned = tx.publish("orders", "events", payload, **options)
        assert not client.published
    message, = client.published
    assert message.id == returned == str(uuid.UUID(returned))
    return message


@pytest.mark.parametrize("payload, body, content_type", [
    (b"", b"", "application/octet-stream"),
    (memoryview(b"\0\xff"), b"\0\xff", "application/octet-stream"),
    ("", b"", "text/plain; charset=utf-8"),
    ("\U0001f600", b"\xf0\x9f\x98\x80", "text/plain; charset=utf-8"),
    ({"a": ("\xe9", None)}, b'{"a":["\xc3\xa9",null]}', "application/json"),
    (False, b"false", "application/json"),
    (assent.Json(None), b"null", "application/json"),
    (assent.Json("text"), b'"text"', "application/json")])
def test_encodings(payload: Any, body: bytes, content_type: str) -> None:
    message = recorded(payload)
    assert (message.payload, message.content_type, message.tombstone) == (body, content_type, False)


def test_options() -> None:
    message = recorded([1], key=7, route="a.b", headers={"Content-Type": "a/b", "__TypeId__": ""})
    assert message == assent.Message(message.id, "orders", "events", b"[1]", "7", "a/b",
                                     {"__TypeId__": ""}, "a.b")
    assert message.json() == [1]
    tombstone = recorded(key=uuid.UUID(int=0), tombstone=True)
    assert (tombstone.tombstone, tombstone.content_type) == (True, None)
    assert tombstone.key == "00000000-0000-0000-0000-000000000000"


def test_trace_context_is_added_unless_the_headers_have_one() -> None:
    assert recorded("", TRACE).headers == {"traceparent": TRACE}
    assert recorded("", TRACE, headers={"TraceParent": "own"}).headers == {"TraceParent": "own"}


@pytest.mark.parametrize("arguments, complaint", [
    ({"payload": None}, "tombstone=True"),
    ({"payload": [float("nan")]}, "nan"),
    ({"payload": {"a": [{1: "b"}]}}, "the key 1"),
    ({"payload": {"a": Decimal(1)}}, "Decimal"),
    ({"payload": datetime.date.min}, "date"),
    ({"payload": "\ud800"}, "surrogates"),
    ({"payload": ["\ud800"]}, "surrogates"),
    ({"payload": None, "tombstone": True}, "a tombstone has a key"),
    ({"key": "k", "tombstone": True}, "no payload"),
    ({"tombstone": "no"}, "True or False"),
    ({"key": "\xe9" * 128}, "255 bytes"),
    ({"key": "a\0"}, "NUL"),
    ({"key": b"k"}, "key is b'k'"),
    ({"key": True}, "key is True"),
    ({"route": ""}, "route is ''"),
    ({"route": "a\n"}, "control characters"),
    ({"content_type": "\xe9"}, "ASCII"),
    ({"content_type": "a/b", "headers": {"content-type": "a/b"}}, "only once"),
    ({"headers": "a:b"}, "dict of strings"),
    ({"headers": {"a b": ""}}, "'a b'"),
    ({"headers": {"Assent-Route": ""}}, "reserved"),
    ({"headers": {"Authorization": ""}}, "reserved"),
    ({"headers": {"a": 1}}, "'a' is 1"),
    ({"headers": {"a": "b\nassent-tombstone:"}}, "control characters"),
    ({"headers": {"a": "b" * 8185}}, "8193 bytes")])
def test_invalid_argument_prevents_the_commit(arguments: Dict[str, Any], complaint: str) -> None:
    client, arguments = assent.Client(test_mode=True), {"payload": "", **arguments}
    with pytest.raises(assent.Aborted), client.transaction() as tx:
        tx.publish("orders", "events", "valid")
        with pytest.raises(assent.InvalidArgument, match=complaint):
            tx.publish("orders", "events", **arguments)
    assert not client.published


def test_only_the_attempt_that_commits_is_recorded() -> None:
    client, attempts = assent.Client(test_mode=True), iter(range(2))

    def work(tx: assent.Transaction) -> None:
        tx.publish("orders", "events", attempt := next(attempts))
        if not attempt:
            raise assent.Aborted("a conflict", retryable=True)

    client.run(work)
    with suppress(LookupError), client.transaction() as tx:
        tx.publish("orders", "events", "raised")
        raise LookupError
    with pytest.raises(assent.Error):
        tx.publish("orders", "events", "late")
    assert [one.json() for one in client.published] == [1]
    client.published.clear()
    assert not client.published


def test_call_that_is_never_awaited_prevents_the_commit() -> None:
    async def main() -> None:
        async with assent.AsyncClient(test_mode=True) as client:
            async with client.transaction() as tx:
                await tx.publish("orders", "events", 1)
            with pytest.raises(assent.Aborted, match="never awaited"):
                async with client.transaction() as tx:
                    tx.publish("orders", "events", 2).close()
            assert [one.json() for one in client.published] == [1]

    asyncio.run(main())


def test_nothing_is_recorded_outside_test_mode() -> None:
    with assent.Client() as client, pytest.raises(assent.InvalidArgument, match="test_mode=True"):
        client.published
