"""A database and the work of its owner, an administrator who is no superuser."""
import secrets
import subprocess
from pathlib import Path
from typing import Any, Callable, Dict, List, Optional

import assent.alembic
import sqlalchemy
from alembic.autogenerate import produce_migrations
from alembic.migration import MigrationContext
from alembic.operations import Operations
from alembic.operations.ops import ModifyTableOps
from assent_testkit.databases.postgresql import program
from assent_testkit.ports import HOST
from assent_testkit.programs import ENVIRONMENT, assentctl
from assent_testkit.timeouts import HANG_TIMEOUT
from database_service import ADMIN, ADMIN_PASSWORD, DatabaseService
from sqlalchemy import Column, Index, Integer, String, Table

_UNKNOWN_THREAD = 1094


def _schema(version: int) -> sqlalchemy.MetaData:
    """Each version replaces a column and an index of a table that the load writes, and a table."""
    schema = sqlalchemy.MetaData()
    Table("entries", schema, Column("id", String(80), primary_key=True),
          Column(f"note{version}", Integer), Index(f"by_note{version}", f"note{version}"))
    Table("totals", schema, Column("worker", String(80), primary_key=True),
          Column("n", Integer, nullable=False))
    Table(f"report{version}", schema, Column("id", String(80), primary_key=True))
    return schema


class OwnedDatabase:
    """Is set up as in docs/guides/databases.md, with the installation script. Its resource has the
    same name."""

    def __init__(self, service: DatabaseService, name: str, password_directory: Path) -> None:
        self.service, self.name = service, name
        self.agent_user, self.app_user = f"{name}_assent", f"{name}_shop"
        self._password_directory = password_directory
        self._postgresql = service.kind == "postgresql"
        self._version = 0
        self._run_script(f"CREATE DATABASE {name}", "postgres" if self._postgresql else "")
        for user in (self.agent_user, self.app_user):
            self.run(f"CREATE USER {user}")
            self.store_password(user, self.change_password(user))
        self.migrate()
        self._run_script(
            assentctl("resource", "script", service.kind, name, "--outbox", "--inbox"), name)
        self.run(*self._grants())

    def _grants(self) -> List[str]:
        agent, app, role = self.agent_user, self.app_user, f"assent_{self.name}"
        return [f"GRANT {role}_agent TO {agent}", f"GRANT {role}_app TO {app}",
                *(f"GRANT SELECT, INSERT, UPDATE ON {table} TO {app}"
                  for table in ("entries", "totals")),
                *{"postgresql": [f"GRANT {app} TO {agent}"],
                  "mariadb": [f"SET DEFAULT ROLE {role}_agent FOR {agent}",
                              f"SET DEFAULT ROLE {role}_app FOR {app}",
                              f"GRANT BINLOG MONITOR, BINLOG ADMIN ON *.* TO {agent}"],
                  "mysql": [f"SET DEFAULT ROLE ALL TO {agent}, {app}"]}[self.service.kind]]

    def resource_keys(self) -> Dict[str, Any]:
        keys = {"kind": self.service.kind, "host": HOST, "port": self.service.address.port,
                "database": self.name, "user": self.agent_user,
                "password_file": str(self.password_file(self.agent_user))}
        if self.service.kind == "mariadb":
            keys["watched_replicas"] = [f"{HOST}:{self.service.replica_address.port}"]
        return keys

    def url(self, user: str, password: Optional[str] = None, port: int = 0) -> sqlalchemy.URL:
        return sqlalchemy.URL.create("postgresql+psycopg" if self._postgresql else "mysql+pymysql",
                                     user, password, HOST, port or self.service.address.port,
                                     self.name)

    def _connect(self, port: int = 0) -> sqlalchemy.Connection:
        return sqlalchemy.create_engine(
            self.url(ADMIN, ADMIN_PASSWORD, port), poolclass=sqlalchemy.NullPool,
            isolation_level="AUTOCOMMIT").connect()

    def run(self, *statements: str, port: int = 0) -> List[Any]:
        """Returns the rows of the last statement."""
        with self._connect(port) as connection:
            for sql in statements:
                result = connection.execute(sqlalchemy.text(sql))
            return list(result) if result.returns_rows else []

    def _run_tool(self, postgresql: List[str], mariadb: List[str], script: str = "") -> str:
        port = str(self.service.address.port)
        command = ([*postgresql, "-h", HOST, "-p", port, "-U", ADMIN] if self._postgresql
                   else [*mariadb, "-h", HOST, "-P", port, "-u", ADMIN])
        done = subprocess.run(
            command, input=script, text=True, capture_output=True, timeout=HANG_TIMEOUT,
            env={**ENVIRONMENT, "PGPASSWORD": ADMIN_PASSWORD, "MYSQL_PWD": ADMIN_PASSWORD})
        assert done.returncode == 0, f"{command[0]}: {done.stderr}"
        return done.stdout

    def _run_script(self, script: str, database: str) -> None:
        self._run_tool([program("psql"), "-X", "-v", "ON_ERROR_STOP=1", f"--dbname={database}"],
                       ["mariadb", "--no-defaults", "--comments", f"--database={database}"], script)

    def dump(self) -> str:
        # mariadb-dump takes MySQL 9 for a MariaDB that has packages, and so can't list routines.
        routines = ["--routines"] if self.service.kind == "mariadb" else []
        return self._run_tool(
            [program("pg_dump"), f"--dbname={self.name}"],
            ["mariadb-dump", "--no-defaults", "--single-transaction", *routines, self.name])

    def migrate(self, include_name: Callable[..., bool] = assent.alembic.include_name) -> None:
        """Generates the next revision with Alembic, and applies it unread."""
        self._version += 1
        with self._connect() as connection:
            context = MigrationContext.configure(connection, opts={
                "include_name": include_name, "include_schemas": self._postgresql})
            upgrade = produce_migrations(context, _schema(self._version)).upgrade_ops
            assert upgrade is not None and upgrade.ops
            for group in upgrade.ops:
                for operation in group.ops if isinstance(group, ModifyTableOps) else [group]:
                    Operations(context).invoke(operation)

    def password_file(self, user: str) -> Path:
        return self._password_directory / f"{user}.password"

    def change_password(self, user: str) -> str:
        password = secrets.token_hex(12)
        self.run(f"ALTER USER {user} {'PASSWORD' if self._postgresql else 'IDENTIFIED BY'} "
                 f"'{password}'")
        return password

    def store_password(self, user: str, password: str) -> None:
        draft = self._password_directory / "draft"
        draft.touch(0o600)
        draft.write_text(password + "\n")
        draft.replace(self.password_file(user))

    def end_sessions(self, user: str) -> None:
        if self._postgresql:
            self.run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                     f"WHERE usename = '{user}'")
            return
        with self._connect() as connection:
            for session in connection.scalars(sqlalchemy.text(
                    f"SELECT id FROM information_schema.processlist WHERE user = '{user}'")).all():
                try:
                    connection.execute(sqlalchemy.text(f"KILL {session}"))
                except sqlalchemy.exc.DBAPIError as error:
                    if error.orig is None or error.orig.args[0] != _UNKNOWN_THREAD:
                        raise
