"""Code shared by the Flask and FastAPI applications."""
from typing import Any

import sqlalchemy as sa
from python_items import DATABASE, POOL, RESOURCE
from sqlalchemy.orm import declarative_base


class Item(declarative_base()):  # type: ignore[misc]
    __tablename__ = "items"
    id: Any = sa.Column(sa.String(80), primary_key=True)
    balance: Any = sa.Column(sa.Integer, nullable=False)


def engine(create: Any, postgresql: str, mysql: str) -> Any:
    """The last two arguments are drivers."""
    driver = postgresql if DATABASE.startswith("postgresql") else mysql
    return create(DATABASE.replace(":", f"+{driver}:", 1), plugins=["assent"], pool_size=POOL,
                  max_overflow=0, pool_pre_ping=True, assent_resource=RESOURCE)
