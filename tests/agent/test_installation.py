"""The installation script and its guide, run by an administrator who is no superuser."""
import os
import re
import subprocess
import unittest
from contextlib import ExitStack, closing
from typing import TYPE_CHECKING, Any, Dict, List

import assent
import assent.sqlalchemy
import psycopg2
import pymysql
import sqlalchemy
from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.databases.mysql import Mysql
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.outbox.webhook import Request, Response, Webhook
from assent_testkit.ports import HOST
from assent_testkit.programs import BIN, ROOT, assentctl, toml
from assent_testkit.testbed import Daemon, Testbed, insert, unique
from assent_testkit.waiting import wait_until
from sqlalchemy.orm import sessionmaker

GUIDE = (ROOT / "docs/guides/databases.md").read_text().split("## Installation script")[1]


if TYPE_CHECKING:
    _Case = unittest.TestCase
else:
    _Case = object  # The loader would run a TestCase itself.


class OneAgent(Testbed):
    def __init__(self, tables: str) -> None:
        self._tables = tables
        super().__init__(tls=False)

    def _create_agents(self) -> None:
        agent = Daemon(self, "assent-agent", "agent", agent_id="agent", coordinators=self.addresses)
        agent.tables = self._tables
        self.agents, self.servers = {"bank": agent}, [*self.nodes, agent]


class Installed(_Case):
    """The tests of each kind of database. They share its server and a cluster."""

    server_class: Any
    users: List[str]
    resource_options: Dict[str, Any]
    dialect: str
    call: str
    grant_to_publisher: str
    server: Any
    bed: Testbed
    agent: Daemon
    client: assent.Client
    delivered: List[str]

    @classmethod
    def shell(cls) -> List[str]:
        raise NotImplementedError

    @classmethod
    def receive(cls, request: Request) -> Response:
        cls.delivered.append(request.body.decode())
        return 200, ""

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.server_class(cls.enterClassContext(ExitStack()))
        cls.server.run(*cls.users)
        cls.install()
        cls.run_script(re.findall(f"-- {cls.server.kind}\n(.*?)\n(?:--|```)", GUIDE, re.S)[0])
        cls.delivered = []
        webhook = cls.enterClassContext(closing(Webhook(cls.receive)))
        cls.bed = OneAgent("[[resource]]\n" + toml({
            "name": "bank", "kind": cls.server.kind, "host": HOST, "port": cls.server.port,
            "database": "bank", "user": "assent", **cls.resource_options}) + "[[destination]]\n"
            + toml({"name": "events", "resource": "bank", "kind": "webhook", "url": webhook.url,
                    "secret_env": "WEBHOOK_SECRET"}))
        cls.agent = cls.bed.agents["bank"]
        cls.agent.environment = {**cls.agent.environment, "WEBHOOK_SECRET": webhook.secret}
        cls.enterClassContext(cls.bed)
        cls.client = cls.bed.client("")

    @classmethod
    def install(cls) -> None:
        cls.run_script(
            assentctl("resource", "script", cls.server.kind, "bank", "--outbox", "--inbox"))

    @classmethod
    def run_script(cls, script: str) -> None:
        done = subprocess.run(cls.shell(), input=script, text=True, capture_output=True)
        assert done.returncode == 0, done.stderr

    def connect(self, user: str = "shop") -> Any:
        return self.enterContext(closing(self.server.connect_as_application(user=user)))

    def promote(self, entry: str) -> None:
        engine = sqlalchemy.create_engine(
            f"{self.dialect}://shop@{HOST}:{self.server.port}/bank", plugins=["assent"],
            assent_resource="bank")
        self.addCleanup(engine.dispose)
        sessions = sessionmaker(engine, class_=assent.sqlalchemy.session_class(self.client))
        with sessions.begin() as session:
            session.execute(sqlalchemy.text(insert(entry)))
            assent.sqlalchemy.headers(session)

    def findings(self) -> List[str]:
        return [one["message"]
                for one in self.bed.ctl_json("", "status", exits=(0, 3))["health"]["findings"]]

    def test_every_kind_of_transaction_commits_before_and_after_a_repetition(self) -> None:
        for _ in range(2):
            entries = [unique() for _ in range(5)]
            self.promote(entries[0])
            for isolation, held, own in zip((None, "serializable"), entries[1::2], entries[2::2]):
                self.client.run(lambda tx: tx.execute("bank", insert(held)), isolation=isolation)
                connection = self.connect()
                self.client.run(lambda _: bool(connection.cursor().execute(insert(own))),
                                connections={"bank": connection}, isolation=isolation)
            self.assertLessEqual(set(entries), self.server.entries())
            self.install()
        wait_until("a mark is stored", self.server.mark)
        wait_until("there is no finding", lambda: not self.findings())

    def test_doctor_asks_for_no_grant_and_no_table(self) -> None:
        self.assertNotRegex(self.bed.ctl("", "doctor", "bank"), "GRANT(?! BINLOG)|CREATE")

    def test_only_a_publisher_publishes(self) -> None:
        entry = unique()
        publish = f"{self.call} assent_publish('events', 'key', '{entry}', NULL)"
        self.agent.wait_for('outbox_up{resource="bank",destination="events"}', 1)
        with self.assertRaisesRegex((psycopg2.Error, pymysql.Error), "denied"):
            self.connect().cursor().execute(publish)
        self.run_script(self.grant_to_publisher)
        connection = self.connect("publisher")
        with self.client.transaction(connections={"bank": connection}):
            connection.cursor().execute(publish)
        wait_until("the message arrives", lambda: entry in self.delivered)

    def test_an_application_cannot_change_the_history(self) -> None:
        with self.assertRaisesRegex((psycopg2.Error, pymysql.Error), "denied"):
            self.connect().cursor().execute(f"UPDATE {self.server.mark_table} SET mark = 0")


class OnPostgresql(Installed, unittest.TestCase):
    server_class, dialect, call, resource_options = Postgresql, "postgresql+psycopg2", "SELECT", {}
    users = ["CREATE ROLE admin LOGIN CREATEROLE", "ALTER DATABASE bank OWNER TO admin",
             *(f"CREATE ROLE {name} LOGIN" for name in ("assent", "shop", "publisher")),
             "GRANT ALL ON entries TO shop, admin", "GRANT SELECT ON totals TO admin"]
    grant_to_publisher = "GRANT assent_bank_publisher TO publisher; GRANT publisher TO assent"

    @classmethod
    def shell(cls) -> List[str]:
        return ["psql", "-X", "-v", "ON_ERROR_STOP=1", "-h", HOST, "-p", str(cls.server.port),
                "-U", "admin", "bank"]

    def test_a_publication_of_all_tables_stops_the_script(self) -> None:
        self.server.run("CREATE PUBLICATION everything FOR ALL TABLES")
        self.addCleanup(self.server.run, "DROP PUBLICATION everything")
        with self.assertRaisesRegex(AssertionError, "on its subscribers"):
            self.install()
        self.run_script("SET assent.subscribers_ready = on;\n"
                        + assentctl("resource", "script", "postgresql", "bank"))

    def test_a_repetition_needs_neither_a_lock_nor_the_ownership_of_a_table(self) -> None:
        def give_to(owner: str) -> None:
            self.server.run(*(f"ALTER {name} OWNER TO {owner}" for name in (
                "SCHEMA assent_history", "TABLE assent_history.marks",
                "TABLE assent_history.commits", "FUNCTION assent_history.note_commit")))

        script = assentctl("resource", "script", "postgresql", "bank")
        branch = self.connect()
        branch.autocommit = False
        branch.cursor().execute("SELECT assent_history.note_commit()")
        self.run_script("SET lock_timeout = '5s';\n" + script)
        branch.rollback()
        give_to("assent")
        self.addCleanup(give_to, "admin")
        self.run_script(script)

    def test_doctor_reports_an_inherited_branch_that_blocks_serializable_transactions(self) -> None:
        # The lock by which a branch uses a guard. That guard has ended with an earlier run.
        self.server.run("BEGIN", "SELECT pg_advisory_xact_lock_shared(1095978546, 7)",
                        "PREPARE TRANSACTION 'inherited'")
        try:
            self.assertIn("from before its restart", self.bed.ctl("", "doctor", "bank", exits=[3]))
        finally:
            self.server.run("ROLLBACK PREPARED 'inherited'")
            self.bed.ctl("", "doctor", "bank", exits=[0, 3])
        wait_until("there is no finding", lambda: not self.findings())


class InstalledOnInnodb(Installed):
    dialect, call, resource_options = "mysql+pymysql", "CALL", {"witness": True}
    users = ["CREATE USER admin, assent, shop, publisher", "GRANT ALL ON bank.entries TO shop",
             "GRANT ALL ON bank.* TO admin WITH GRANT OPTION",
             "GRANT SELECT ON performance_schema.* TO admin WITH GRANT OPTION"]

    @classmethod
    def shell(cls) -> List[str]:
        return ["mariadb", "--no-defaults", "--comments", "-h", HOST, "-P", str(cls.server.port),
                "-u", "admin", "bank"]

    def test_a_dropped_table_of_names_is_a_finding_or_is_created_again(self) -> None:
        self.promote(unique())
        wait_until("the agent has read the table", lambda: not self.server.run(
            "SELECT 1 FROM assent_names WHERE gid NOT LIKE 'local %'"))
        self.server.run("DROP TABLE assent_names")
        wait_until("there is a finding", lambda: "assent_names" in str(self.findings()))
        self.install()
        wait_until("there is no finding", lambda: not self.findings())

        self.server.run("GRANT CREATE ON bank.assent_names TO assent")
        self.addCleanup(self.server.run, "REVOKE CREATE ON bank.assent_names FROM assent")
        for _ in range(2):
            self.server.run("DROP TABLE assent_names")
            wait_until("it exists",
                       lambda: bool(self.server.run("SHOW TABLES LIKE 'assent_names'")))
        self.promote(entry := unique())
        self.assertIn(entry, self.server.entries())


class OnMariadb(InstalledOnInnodb, unittest.TestCase):
    server_class = Mariadb
    users = [*InstalledOnInnodb.users, "GRANT UPDATE ON mysql.* TO admin",
             "GRANT CREATE USER, PROCESS, CONNECTION ADMIN ON *.* TO admin WITH GRANT OPTION"]
    grant_to_publisher = ("GRANT assent_bank_publisher TO publisher;"
                          "SET DEFAULT ROLE assent_bank_publisher FOR publisher")


@unittest.skipUnless(os.environ.get("ASSENT_MYSQL"), "the section mysql runs it")
class OnMysql(InstalledOnInnodb, unittest.TestCase):
    server_class = Mysql
    users = [*InstalledOnInnodb.users,
             "GRANT CREATE USER, ROLE_ADMIN, XA_RECOVER_ADMIN, REPLICATION CLIENT, PROCESS, "
             "CONNECTION_ADMIN ON *.* TO admin WITH GRANT OPTION"]
    grant_to_publisher = ("GRANT assent_bank_publisher TO publisher;"
                          "SET DEFAULT ROLE ALL TO publisher")


class RoleNames(unittest.TestCase):
    def test_an_unusable_name_is_refused(self) -> None:
        for arguments in (["mysql", "a_rather_long_name"], ["mariadb", "bank", "--roles=a;b"]):
            done = subprocess.run([BIN / "assentctl", "resource", "script", *arguments], text=True,
                                  capture_output=True)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn("--roles", done.stderr)
