"""Generates programs that nest Sessions and begin_nested() in both directions, and handle some of
their failures."""
import random
from typing import Any, Callable, List

import sqlalchemy as sa
from alchemy_programs import TABLES, Step, keys, rows
from sqlalchemy import exc

_VERBS = {"add": 4, "insert": 2, "change": 3, "read": 2, "invalid": 0.3, "session": 4,
          "savepoint": 2}
_BLOCKS = ("session", "savepoint")


def generate(seed: int) -> Step:
    choose = random.Random(seed)

    def block(verb: str, depth: int) -> Step:
        verbs = [one for one in _VERBS if depth < 3 or one not in _BLOCKS]
        steps = [block(one, depth + 1) if one in _BLOCKS else
                 (one, choose.randrange(2), choose.choice(keys(seed)), choose.randrange(100))
                 for one in choose.choices(verbs, [_VERBS[one] for one in verbs],
                                           k=3 if depth else 5)]
        return verb, steps, choose.random() < 0.25, depth < 2 or choose.random() < 0.7

    return block("session", 0)


class NestedRun:
    def __init__(self, open_session: Callable[[Any], Any], seed: int) -> None:
        """`open_session` receives the outer Session, or None."""
        self.trace: List[Any] = []
        self._open_session = open_session
        self._seed = seed

    def run(self) -> List[Any]:
        self._block(None, *generate(self._seed))
        return self.trace

    def _block(self, outer: Any, verb: str, steps: List[Step], fails: bool, handled: bool) -> None:
        session = self._open_session(outer) if verb == "session" else outer
        try:
            with session.begin(nested=verb == "savepoint"):
                for step in steps:
                    if step[0] in _BLOCKS:
                        self._block(session, *step)
                    else:
                        self._do(session, *step)
                if fails:
                    raise ZeroDivisionError
        except (ZeroDivisionError, exc.DBAPIError) as error:
            self.trace.append(type(error).__name__)
            if not handled:
                raise
        finally:
            if session is not outer:
                session.close()

    def _do(self, session: Any, verb: str, index: int, key: int, value: int) -> None:
        table = TABLES[index]
        if verb == "add":
            session.add(table(id=key, value=value))
        elif verb == "insert":
            session.connection({"mapper": table}).execute(sa.insert(table),
                                                          {"id": key, "value": value})
        elif verb == "change":
            session.execute(sa.update(table).where(table.id == key).values(value=value))
        elif verb == "read":
            self.trace.append(rows(session, table, self._seed))
        else:
            session.execute(sa.text("SELECT * FROM missing"), bind_arguments={"mapper": table})
