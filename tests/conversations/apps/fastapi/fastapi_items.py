"""The application of ../../README.md, with FastAPI, SQLAlchemy's AsyncSession and httpx."""
from contextlib import suppress
from typing import Any, List

import assent.asgi
import assent.sqlalchemy
import fastapi
import httpx
import sqlalchemy as sa
from python_item_model import Item, engine
from python_items import (PATIENCE, Json, Refused, Undo, apply, arguments, fail_if_asked, note_hook,
                          outcome, reply)
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

client = assent.AsyncClient(patience=PATIENCE)
Session = async_sessionmaker(engine(create_async_engine, "asyncpg", "aiomysql"), distributed=True,
                             sync_session_class=assent.sqlalchemy.session_class(client))
http = httpx.AsyncClient(limits=httpx.Limits(max_keepalive_connections=0))
application = fastapi.FastAPI()
application.add_middleware(assent.asgi.Middleware, client=client)


async def send(call: Json) -> Json:
    try:
        return reply(call, await http.request(**arguments(call)))
    except (httpx.HTTPError, assent.Error) as error:
        return reply(call, error)


async def items(asked: Json) -> Json:
    async with Session.begin() as session:
        if asked["op"] == "create":
            session.add(item := Item(id=asked["id"], balance=asked["amount"]))
        else:
            apply(item := await session.get(Item, asked["id"]), asked)
        if asked["op"] == "delete":
            await session.delete(item)
        await session.flush()
        if "hook" in asked:
            transaction = await session.run_sync(assent.sqlalchemy.transaction)
            transaction.on_commit(lambda: note_hook(asked["hook"]))
        inner = await send(asked["call"]) if "call" in asked else None
        fail_if_asked(asked)
        return {"balance": item.balance, "inner": inner}


async def read(name: str) -> Json:
    return await items({"op": "read", "id": name})


async def _converse(session: Any, steps: List[Json], replies: List[Json]) -> None:
    for step in steps:
        if "savepoint" not in step:
            replies.append(await send(step))
            continue
        with suppress(Undo):
            async with session.begin_nested():
                await _converse(session, step["savepoint"], replies)
                raise Undo


async def conversations(asked: Json) -> Json:
    failure = None
    replies: List[Json] = []
    try:
        async with Session.begin() as session:
            session.add(Item(id=asked["id"], balance=0))
            await session.flush()
            await _converse(session, asked["steps"], replies)
            if asked["end"] == "rollback":
                raise Undo
    except Exception as error:
        failure = error
    return {"replies": replies, **outcome(failure)}


def refuse(_: Any, error: Exception) -> Any:
    return fastapi.Response(status_code=getattr(error, "status", 409))


def announce_close(*_: Any) -> Any:
    """Uvicorn closes the connection after an unhandled exception, while a caller may reuse it."""
    return fastapi.Response(status_code=500, headers={"Connection": "close"})


application.post("/items")(items)
application.get("/items/{name}")(read)
application.post("/conversations")(conversations)
application.add_exception_handler(Refused, refuse)
application.add_exception_handler(sa.exc.IntegrityError, refuse)
application.add_exception_handler(500, announce_close)
