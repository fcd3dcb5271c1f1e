"""A Flask and a Starlette service, set up as in the manual, for test_web_servers."""
import os
from typing import Any

import assent.sqlalchemy
import flask
import sqlalchemy as sa
from entries import insert, sample
from sqlalchemy.orm import Session
from starlette.applications import Starlette
from starlette.responses import PlainTextResponse
from starlette.routing import Route

engine = sa.create_engine(os.environ["BANK_MY"].replace("mysql:", "mysql+pymysql:"))
assent.sqlalchemy.register(engine, "bank_my")


def reserve(value: str) -> str:
    with Session(engine) as session:
        session.execute(sa.text(insert(value)))
        session.commit()
    if value == "raise":
        raise ZeroDivisionError
    return value


def endpoint(request: Any) -> Any:
    return PlainTextResponse(reserve(request.path_params["value"]))


wsgi_app = flask.Flask(__name__)
wsgi_app.add_url_rule("/<value>", view_func=reserve, methods=["POST"])
asgi_app = Starlette(routes=[Route("/{value}", endpoint, methods=["POST"])])
exec(sample("assent.wsgi"), globals())
