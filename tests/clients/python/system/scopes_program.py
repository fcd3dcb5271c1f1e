"""Runs local, promoted and joined transactions through the scopes that argv[1] names, and prints
the loaded modules of the compatibility layer. test_compatibility_layer.py runs it.

Each scope keeps the rows "local", "promoted" and "joined" in both databases."""
import asyncio
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Any, Callable, Dict, List

import assent
from assent_testkit.clients import async_client, blocking_client
from assent_testkit.cluster import shared
from entries import execute, insert, require

VENDORS = {"default": "postgresql", "stock": "mysql"}
urlpatterns: List[Any] = []


def in_other_thread(call: Callable[[], Any]) -> Any:
    with assent.detached(), ThreadPoolExecutor(1) as pool:
        return pool.submit(call).result()


def django_scopes(engines: str = "assent.django.backends") -> None:
    import django_setup
    from django.db import connections
    from django.http import HttpResponse
    from django.test import Client
    from django.urls import path

    django_setup.configure(
        __name__, ASSENT=django_setup.servers(), MIDDLEWARE=["assent.django.Middleware"],
        DATABASES={alias: django_setup.database(vendor, engines, ATOMIC_REQUESTS=True)
                   for alias, vendor in VENDORS.items()})
    integration = require("assent.django")

    def write(value: str, aliases: Any = VENDORS) -> None:
        for alias in aliases:
            execute(connections[alias], insert(value))

    def view(_request: Any, value: str) -> Any:
        with integration.atomic():
            write(value)
        return HttpResponse(status=201)

    def post(value: str, **headers: str) -> None:
        with closing(connections["default"]), closing(connections["stock"]):
            assert Client().post(f"/{value}", **headers).status_code == 201

    urlpatterns.append(path("<value>", view))
    with integration.client():
        for alias in VENDORS:
            with integration.atomic() as tx:
                write("local", [alias])
            assert not tx.gtrid or engines == "django.db.backends"
        post("promoted")

        def call_service(tx: assent.Transaction) -> None:
            header = tx.headers()[assent.HEADER]
            in_other_thread(lambda: post("joined", HTTP_ASSENT_TRANSACTION=header))

        integration.run(call_service)


def django_scopes_imported_before_the_settings() -> None:
    require("assent.django")
    django_scopes()


def django_scopes_on_derived_backends() -> None:
    django_scopes("derived")


def create_engines(create: Any, postgresql: str, mariadb: str) -> Dict[Any, Any]:
    from alchemy_setup import Order, Stock

    urls = {Order: shared().postgresql.replace("://", f"+{postgresql}://"),
            Stock: f"mysql+{mariadb}://root@127.0.0.1:{shared().mariadb['port']}/bank"}
    return {model: create(urls[model], plugins=["assent"], assent_resource=resource)
            for model, resource in ((Order, "bank_pg"), (Stock, "bank_my"))}


def sqlalchemy_scopes() -> None:
    from assent.sqlalchemy import headers, session_class
    from assent.wsgi import Middleware
    from sqlalchemy import create_engine, orm

    binds = create_engines(create_engine, "psycopg", "pymysql")
    client = blocking_client(shared())
    sessions = orm.sessionmaker(class_=session_class(client), binds=binds)

    def write(value: str, models: Any = binds) -> str:
        with sessions.begin() as session:
            session.add_all([model(v=value) for model in models])
        return "written"

    app = require("flask").Flask(__name__)
    app.wsgi_app = Middleware(app.wsgi_app, client)
    app.post("/<value>")(write)
    with client:
        for model in binds:
            write("local", [model])
        write("promoted")
        with sessions.begin() as session:
            passed = headers(session)
            response = in_other_thread(lambda: app.test_client().post("/joined", headers=passed))
            assert response.status_code == 200


async def _asyncio_scopes() -> None:
    from alchemy_setup import post
    from assent.asgi import Middleware
    from assent.sqlalchemy import headers, session_class
    from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

    binds = create_engines(create_async_engine, "asyncpg", "aiomysql")
    client = async_client(shared())
    sessions = async_sessionmaker(sync_session_class=session_class(client), binds=binds)

    async def write(value: str, models: Any) -> None:
        async with sessions.begin() as session:
            session.add_all([model(v=value) for model in models])

    async def route(value: str) -> None:
        await write(value, binds)

    app = require("fastapi").FastAPI()
    app.add_middleware(Middleware, client=client)
    app.post("/{value}")(route)
    async with client:
        for model in binds:
            await write("local", [model])
        async with client.transaction(local_first=True):
            await write("promoted", binds)
        async with sessions.begin() as session:
            assert await post(app, "/joined", await session.run_sync(headers)) == 200
    for engine in binds.values():
        await engine.dispose()


def sqlalchemy_scopes_with_asyncio() -> None:
    asyncio.run(_asyncio_scopes())


def sqlalchemy_scopes_and_register() -> None:
    sqlalchemy_scopes()
    require("assent.sqlalchemy").register(require("sqlalchemy").create_engine("sqlite://"), None)


def django_own_backends() -> None:
    django_scopes("django.db.backends")


if __name__ == "__main__":
    globals()[sys.argv[1]]()
    print(*sorted(name for name in sys.modules if name.startswith("assent._compat")))
