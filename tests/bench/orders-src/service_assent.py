"""The services with Assent, as in docs/guides/sqlalchemy.md."""
from typing import Any, Tuple

import assent.sqlalchemy
import assent.wsgi
from flask import request
from service_base import Service
from service_work import write
from sqlalchemy.orm import sessionmaker

# A machine that stalls must not fail the run.
_PATIENCE = assent.Patience(promote=60)


def create_app(name: str, **settings: Any) -> Any:
    client = assent.Client(patience=_PATIENCE)
    service = Service(name, **settings, plugins=["assent"], assent_resource=name)
    sessions = sessionmaker(service.engine, class_=assent.sqlalchemy.session_class(client))

    def place_order() -> Tuple[str, int]:
        with sessions.begin() as session:
            write(name, session, request.json)
            for peer in service.peers_of(request.json):
                peer.post("/", request.json, assent.sqlalchemy.headers(session))
        return "", 201

    service.app.add_url_rule("/", view_func=place_order, methods=["POST"])
    if name != "orders":
        service.app.wsgi_app = assent.wsgi.Middleware(service.app.wsgi_app, client)
    return service.app
