"""Generates programs that use a Session, and records what they observe."""
import random
from contextlib import suppress
from typing import Any, List, Tuple

import sqlalchemy as sa
from sqlalchemy import event, exc
from sqlalchemy.orm import declarative_base

Step = Tuple[Any, ...]
_EVENTS = ("before_commit", "after_commit", "after_rollback", "after_flush")
_VERBS = {"add": 5, "change": 4, "delete": 1, "read": 3, "insert": 3, "flush": 2, "nested": 3,
          "invalid": 1, "commit": 3, "rollback": 1, "close": 1, "begin": 1}


def _model(name: str) -> Any:
    return type(name, (declarative_base(),), {
        "__tablename__": f"generated_{name}", "value": sa.Column(sa.Integer),
        "id": sa.Column(sa.Integer, primary_key=True, autoincrement=False)})


TABLES = [_model("left"), _model("right")]


def generate(seed: int) -> List[Step]:
    """Different seeds use different keys."""
    choose = random.Random(seed)

    def steps(count: int, depth: int) -> List[Step]:
        verbs = [verb for verb in _VERBS if depth == 0 or verb not in (
            "commit", "rollback", "close", "begin", "nested" if depth > 1 else "")]
        return [(verb, steps(3, depth + 1), choose.random() < 0.3) if verb in ("nested", "begin")
                else (verb, choose.randrange(2), keys(seed)[choose.randrange(5)],
                      choose.randrange(100))
                for verb in choose.choices(verbs, [_VERBS[verb] for verb in verbs], k=count)]

    return steps(12, 0) + [("commit", 0, 0, 0)] * (choose.random() < 0.8)


def keys(seed: int) -> range:
    return range(5 * seed, 5 * seed + 5)


class Run:
    def __init__(self, session: Any, seed: int) -> None:
        self.trace: List[Any] = []
        self._session = session
        self._seed = seed
        self._objects: List[Any] = []  # The garbage collector would change what is loaded.
        for name in _EVENTS:
            event.listen(session, name, lambda *_, name=name: self.trace.append(name))

    def run(self) -> List[Any]:
        for step in generate(self._seed):
            try:
                self._do(*step)
            except exc.SQLAlchemyError as error:
                self.trace.append(type(error).__name__)
                self._session.rollback()
            self.trace.append([(state.persistent, state.expired)
                               for state in map(sa.inspect, self._objects)])
        self._session.close()
        return self.trace

    def _block(self, verb: str, steps: List[Step], fails: bool) -> None:
        session = self._session
        if verb == "begin":
            session.commit()
        try:
            with suppress(ZeroDivisionError), session.begin(nested=verb == "nested"):
                for step in steps:
                    self._do(*step)
                if fails:
                    raise ZeroDivisionError
        except exc.DBAPIError as error:
            self.trace.append(type(error).__name__)

    def _do(self, verb: str, *arguments: Any) -> None:
        session = self._session
        if verb in ("nested", "begin"):
            self._block(verb, *arguments)
            return
        index, key, value = arguments
        table = TABLES[index]
        if verb == "add":
            self._objects.append(table(id=key, value=value))
            session.add(self._objects[-1])
        elif verb in ("change", "delete"):
            if (row := session.get(table, key)) is not None:
                self._objects.append(row)
                row.value += value
                if verb == "delete":
                    session.delete(row)
        elif verb == "read":
            self.trace.append(rows(session, table, self._seed))
        elif verb == "insert":
            session.connection({"mapper": table}).execute(sa.insert(table),
                                                          {"id": key, "value": value})
        elif verb == "invalid":
            session.execute(sa.text("SELECT * FROM missing"), bind_arguments={"mapper": table})
        else:
            getattr(session, verb)()


def rows(session: Any, table: Any, seed: int) -> List[Any]:
    query = sa.select(table.id, table.value).where(table.id.in_(keys(seed))).order_by(table.id)
    return [tuple(row) for row in session.execute(query)]
