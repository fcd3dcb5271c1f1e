"""Keeps Alembic's autogenerate from dropping Assent's tables. In env.py:

    context.configure(connection=connection, target_metadata=target_metadata,
                      include_name=assent.alembic.include_name)
"""
from typing import Mapping, Optional

__all__ = ["SCHEMAS", "TABLES", "include_name"]

# On MariaDB and MySQL, these are in the application's database.
TABLES = frozenset({
    "assent_blocks", "assent_commit_order", "assent_destinations", "assent_history",
    "assent_identity", "assent_inbox", "assent_keys", "assent_names", "assent_outbox",
    "assent_pauses", "assent_seals", "assent_witness"})
# On PostgreSQL, all of Assent's tables are in these.
SCHEMAS = frozenset({"assent_guard", "assent_history", "assent_messages"})


def include_name(name: Optional[str], type_: str, parent_names: Mapping[str, object]) -> bool:
    """False for Assent's tables and schemas. It compares whole names, so Alembic still sees an
    application's table such as assent_forms."""
    if type_ == "schema":
        return name not in SCHEMAS
    return type_ != "table" or name not in TABLES
