"""The application of ../../README.md, with Flask, SQLAlchemy and requests."""
from contextlib import suppress
from typing import Any, List

import assent.sqlalchemy
import assent.wsgi
import flask
import sqlalchemy as sa
from python_item_model import Item, engine
from python_items import (PATIENCE, Json, Refused, Undo, apply, fail_if_asked, note_hook, outcome,
                          send)
from sqlalchemy.orm import sessionmaker

client = assent.Client(patience=PATIENCE)
Session = sessionmaker(engine(sa.create_engine, "psycopg2", "pymysql"), distributed=True,
                       class_=assent.sqlalchemy.session_class(client))
application: Any = flask.Flask(__name__)
application.wsgi_app = assent.wsgi.Middleware(application.wsgi_app, client)


def items(name: str = "") -> Json:
    asked: Json = {"op": "read", "id": name} if name else flask.request.get_json()
    with Session.begin() as session:
        if asked["op"] == "create":
            session.add(item := Item(id=asked["id"], balance=asked["amount"]))
        else:
            apply(item := session.get(Item, asked["id"]), asked)
        if asked["op"] == "delete":
            session.delete(item)
        session.flush()
        if "hook" in asked:
            assent.sqlalchemy.transaction(session).on_commit(lambda: note_hook(asked["hook"]))
        inner = send(asked["call"]) if "call" in asked else None
        fail_if_asked(asked)
        return {"balance": item.balance, "inner": inner}


def _converse(session: Any, steps: List[Json], replies: List[Json]) -> None:
    for step in steps:
        if "savepoint" not in step:
            replies.append(send(step))
            continue
        with suppress(Undo), session.begin_nested():
            _converse(session, step["savepoint"], replies)
            raise Undo


def conversations() -> Json:
    asked, failure = flask.request.get_json(), None
    replies: List[Json] = []
    try:
        with Session.begin() as session:
            session.add(Item(id=asked["id"], balance=0))
            session.flush()
            _converse(session, asked["steps"], replies)
            if asked["end"] == "rollback":
                raise Undo
    except Exception as error:
        failure = error
    return {"replies": replies, **outcome(failure)}


application.post("/items")(items)
application.get("/items/<name>")(items)
application.post("/conversations")(conversations)
application.register_error_handler(Refused, lambda error: ("", error.status))
application.register_error_handler(sa.exc.IntegrityError, lambda _: ("", 409))
