"""A program whose types are checked against the installed package."""
from typing import Optional

import assent


def balance(client: assent.Client, account: int) -> Optional[int]:
    with client.transaction(timeout=5) as tx:
        rows: assent.Rows = tx.execute("bank_pg", "SELECT balance FROM a WHERE id = %s", account)
        return rows.rowcount
    return None


async def outcome(client: assent.AsyncClient, gtrid: str) -> assent.Outcome:
    return (await client.resolve(gtrid)).outcome


def name(error: assent.Aborted) -> str:
    return error.cause.name + error.sqlstate


def count(client: assent.Client) -> int:
    with client.snapshot(["bank_pg"]) as view:
        return view.execute("bank_pg", "SELECT 1").rowcount
