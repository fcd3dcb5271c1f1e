"""Writes the sample of test_stored_tables.py. CONTRIBUTING.md has the command.

For each kind of database, the archive has a dump of Assent's tables and routines in KIND.sql, and
what the application has sent in KIND.json. A dump has a paused destination, a blocked key, messages
of local and global transactions, a sealed message, an inbox entry in each state, and an open try.
It needs pg_dump, mariadb-dump, and a MySQL server's folder in ASSENT_MYSQL."""
import argparse
import json
import re
import subprocess
import tempfile
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, Dict, Optional

import assent
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.outbox.cluster import service_of
from assent_testkit.outbox.databases import (PG, Database, PostgresqlDatabase, journal_sql,
                                             start_databases)
from assent_testkit.ports import HOST
from assent_testkit.testbed import unique
from assent_testkit.waiting import wait_until
from tables_cluster import MYSQL, TablesCluster

# The other database of global transactions. It is not dumped.
PARTNER = "bank_partner"
INBOX = {"applied": ["message"], "tried": ["try"], "confirmed": ["try", "confirm"],
         "cancelled": ["try", "cancel"]}


class Sample:
    def __init__(self, bed: TablesCluster, resource: str) -> None:
        self.bed, self.resource, self.database = bed, resource, bed.databases[resource]
        self.client = bed.application()
        self.connection = bed.enter_context(closing(self.database.connect()))
        if resource == PG:
            self.connection.autocommit = True
        self.expected: Dict[str, Any] = {"messages": []}

    def transaction(self, **options: Any) -> assent.Transaction:
        return self.client.transaction(connections={self.resource: self.connection}, **options)

    def publish(self, key: Optional[str], payload: bytes,
                headers: Optional[Dict[str, str]] = None) -> None:
        with self.connection.cursor() as cursor:
            verb = "SELECT" if self.resource == PG else "CALL"
            cursor.execute(f"{verb} assent_publish('events', %s, %s, %s)",
                           (key, payload, headers and json.dumps(headers)))
            if self.resource != PG:
                cursor.execute("SELECT @assent_message_id")
            self.expected["messages"].append({"id": cursor.fetchone()[0], "key": key,
                                              "payload": payload.hex(), "headers": headers or {}})

    def publish_backlog(self) -> None:
        with self.transaction(local_first=True):
            self.publish("order-1", b"rejected at first")
        wait_until("the key is blocked", lambda: self.database.count("blocks"))
        self.bed.ctl("", "outbox", "pause", self.resource, "events")
        with self.transaction(local_first=True):
            self.publish("order-2", '{"text": "Grüße, \\"世界\\" 🙂"}'.encode(),
                         {"content-type": "application/json", "x-origin": "shop: 'a'"})
            self.publish("order-1", b"")
            self.publish(None, bytes(range(256)))
        with self.transaction(local_first=True) as tx:
            self.publish("order-1", bytes(range(256)) * 17)  # Too long for short_payload.
            tx.execute(PARTNER, journal_sql(unique()))
        with self.transaction(isolation="serializable") as tx:  # Creates the guard's table.
            self.publish("order-2", b"serializable")
            self.publish("order-1", b"last")
            tx.execute(PARTNER, journal_sql(unique()))
        wait_until("no seal is left", lambda: not self.database.count("seals"))

    def fill_inbox(self) -> None:
        for id, operations in INBOX.items():
            for operation in operations:
                assert self.bed.step(self.resource, id, operation)

    def publish_sealed(self) -> None:
        """The partner's gate must be closed, so that the transaction does not finish."""
        with self.transaction(wait_applied=False) as tx:
            self.publish("order-2", b"sealed")
            tx.execute(PARTNER, journal_sql(unique()))
        wait_until("the seal is visible", lambda: self.database.count("seals"))
        self.expected["sealed_by"] = tx.gtrid

    def save_during_try(self, folder: Path) -> None:
        service, kind = service_of(self.resource), self.database.server.kind
        tx = self.client.transaction().begin()
        tx.execute(service, "TRY reserve(%s)", '{"amount": 50}')
        request, = self.bed.received(f"/service/{service}")
        (folder / f"{kind}.sql").write_bytes(self.dump())
        assert self.database.count("outbox WHERE operation = 'open'") == 1
        tx.rollback()
        self.expected.update({"try": json.loads(request.body), "saved_ms": int(1000 * time.time())})
        (folder / f"{kind}.json").write_text(json.dumps(self.expected, indent=1))

    def dump(self) -> bytes:
        if self.resource == PG:
            command = ["pg_dump", "--username=privileged", "--exclude-table=public.*"]
        else:
            command = ["mariadb-dump", "--no-defaults", "--user=privileged", "--routines",
                       "--single-transaction", "--hex-blob", "--skip-comments",
                       "--ignore-table=bank.journal", "--ignore-table=bank.effects"]
        script = subprocess.check_output(
            [*command, f"--host={HOST}", f"--port={self.database.server.port}", "bank"])
        # Older command-line clients reject these lines.
        return re.sub(rb"(?m)^(\\(un)?restrict |/\*M?!999999).*\n", b"", script)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("archive", type=Path, help="the .tar.xz file to create")
    archive = parser.parse_args().archive
    if archive.exists():
        parser.error(f"{archive} exists, and a released sample never changes; name another file")
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        databases = {**start_databases(cleanup), MYSQL: Database(cleanup, MYSQL, Mysql(cleanup))}
        partner = PostgresqlDatabase(cleanup, PARTNER, Postgresql(cleanup))
        bed = TablesCluster({**databases, PARTNER: partner})
        bed.message_status = 400
        cleanup.enter_context(bed).install()
        for resource in databases:
            sample = Sample(bed, resource)
            sample.publish_backlog()
            sample.fill_inbox()
            with partner.gate.closed():
                sample.publish_sealed()
                sample.save_during_try(folder)
        subprocess.run(["tar", "-cf", archive, "-I", "xz -9", "-C", folder,
                        *sorted(file.name for file in folder.iterdir())], check=True)


if __name__ == "__main__":
    main()
