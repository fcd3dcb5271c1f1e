"""A FastAPI service for test_web_servers."""
import os
from typing import Any, AsyncIterator, Iterator

import assent.asgi
import assent.sqlalchemy
import sqlalchemy as sa
from assent_testkit.clients import PATIENCE
from fastapi import Depends, FastAPI
from fastapi.responses import PlainTextResponse
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session, declarative_base


def model(name: str) -> Any:
    return type(name, (declarative_base(),),
                {"__tablename__": "entries", "v": sa.Column(sa.String(40), primary_key=True)})


def engine(create: Any, resource: str, driver: str) -> Any:
    created = create(os.environ[resource.upper()].replace(":", f"+{driver}:", 1))
    assent.sqlalchemy.register(created, resource)
    return created


Order, Stock = model("Order"), model("Stock")
binds = {Order: engine(sa.create_engine, "bank_pg", "psycopg2"),
         Stock: engine(sa.create_engine, "bank_my", "pymysql")}
async_binds = {Order: engine(create_async_engine, "bank_pg", "asyncpg"),
               Stock: engine(create_async_engine, "bank_my", "aiomysql")}
client, async_client = assent.Client(patience=PATIENCE), assent.AsyncClient(patience=PATIENCE)


def get_session() -> Iterator[Any]:
    with Session(binds=binds) as session:
        yield session


async def get_async_session() -> AsyncIterator[Any]:
    async with AsyncSession(binds=async_binds) as session:
        yield session


def transaction_in_another_thread() -> Iterator[None]:
    with client.transaction():
        yield


def create_order(value: str, session: Any = Depends(get_session)) -> Any:
    with client.transaction():
        session.add_all([Order(v=value), Stock(v=value)])
    return {"order": value}


async def order_async(value: str, session: Any = Depends(get_async_session)) -> None:
    async with async_client.transaction():
        session.add_all([Order(v=value), Stock(v=value)])


def reserve(value: str, session: Any = Depends(get_session)) -> Any:
    session.add(Stock(v=value))
    session.commit()
    if value == "raise":
        raise ZeroDivisionError
    return PlainTextResponse(value)


app = FastAPI()
app.add_middleware(assent.asgi.Middleware, client=async_client)
app.post("/{value}")(reserve)
app.post("/orders/{value}", status_code=201)(create_order)
app.post("/async-orders/{value}", status_code=201)(order_async)
app.post("/dependency/{value}", dependencies=[Depends(transaction_in_another_thread)])(reserve)
