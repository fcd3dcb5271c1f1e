"""Checks of the objects that a handler keeps beyond the end of its call, for any framework."""
from contextlib import suppress
from typing import Any, Callable, List

import assent
from entries import insert
from resumed_setup import ResumedTest

Post = Callable[[Any, Callable[[Any], Any]], Any]  # Runs work(handle) as a call of a transaction.
Execute = Callable[[str], Any]
Keep = Callable[[Any], Execute]  # Takes the handle of a call.
REFUSED = "closed|belongs to a call|has ended"


def check_refused(test: ResumedTest, post: Post, keep: Keep, outside: Callable[..., Any]) -> None:
    """`outside(execute, sql)` runs a statement in a thread or task that belongs to no call."""
    kept: List[Execute] = []
    errors: List[str] = []

    def first(handle: Any) -> None:
        kept.append(keep(handle))
        kept[-1](insert(f"call{len(kept)}"))

    def late(value: str) -> None:
        for number, execute in enumerate(kept):
            try:
                outside(execute, insert(f"{value}{number}"))
            except Exception as error:
                errors.append(str(error))

    def undone(handle: Any) -> None:
        own = keep(handle)
        own(insert("undone"))
        late("during")
        kept.append(own)
        raise LookupError

    with test.client.transaction() as tx:
        post(tx, first)
        late("between")
        post(tx, undone)
        post(tx, first)
        late("last")
        test.assertEqual(len(errors), 1 + 1 + 3, errors)
    late("after")
    test.assertEqual(len(errors), 1 + 1 + 3 + 3, errors)
    for error in errors:
        test.assertRegex(error, REFUSED)


def check_aborts(test: ResumedTest, post: Post, keep: Keep, outside: Callable[..., Any]) -> None:
    """For the driver's own connection, which no framework can take back."""
    for calls_again in (False, True):
        kept: List[Execute] = []
        with test.assertRaisesRegex(assent.Aborted, "after the end of a call"):
            with test.client.transaction() as tx:
                post(tx, lambda handle: kept.append(keep(handle)))
                with suppress(Exception):  # PostgreSQL also refuses the statement.
                    outside(kept[0], insert("late"))
                if calls_again:
                    post(tx, keep)
        test.assert_kept("", "")
