"""Flyway applies V1 with the steps and settings of docs/guides/migrations.md."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from assent_testkit.ports import HOST
from migrated import Databases, blocks

PROGRAM = """
public class Run {
  public static void main(String[] arguments) throws Exception {
    var settings = new java.util.Properties();
    settings.load(System.in);
    var flyway = org.flywaydb.core.Flyway.configure().configuration(settings).load();
    try {
      System.out.println(arguments[0].equals("clean") ? "cleaned " + flyway.clean().schemasCleaned
          : "applied " + flyway.migrate().migrationsExecuted);
    } catch (org.flywaydb.core.api.FlywayException error) {
      System.out.println(error.getMessage());
    }
  }
}
"""
FUNCTIONS = "SELECT 1 FROM pg_proc WHERE proname IN ('assent_publish', 'assent_step')"
PROCEDURES = "SHOW PROCEDURE STATUS WHERE Db = 'bank'"


class Flyway(unittest.TestCase):
    def setUp(self) -> None:
        self.databases = self.enterContext(Databases())
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.class_path = Path(os.environ["ASSENT_FLYWAY_CLASS_PATH_FILE"]).read_text()
        (self.directory / "Run.java").write_text(PROGRAM)
        subprocess.run(["javac", "-cp", self.class_path, self.directory / "Run.java"], check=True)
        (self.directory / "sql").mkdir()
        self.add_migration(1, "orders")
        self.settings, = blocks("properties")

    def add_migration(self, version: int, table: str) -> None:
        (self.directory / f"sql/V{version}__{table}.sql").write_text(
            f"CREATE TABLE {table} (id int PRIMARY KEY);")

    def expect(self, said: str, command: str, settings: str = "") -> None:
        """On both databases."""
        for name, server in self.databases.servers.items():
            scheme, query = ("postgresql", "") if name == "pg" else ("mariadb", "?sslMode=disable")
            printed = subprocess.check_output(
                ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
                 f"{self.directory}:{self.class_path}", "Run", command], text=True,
                input=f"flyway.url=jdbc:{scheme}://{HOST}:{server.port}/bank{query}\n"
                      f"flyway.user={self.databases.users[name]}\n"
                      f"flyway.locations=filesystem:{self.directory}/sql\n{settings}")
            self.assertIn(said, printed, name)

    def test_new_database_is_migrated_first(self) -> None:
        self.expect("applied 1", "migrate")
        self.databases.install_assent()
        for version, settings in ((2, ""), (3, self.settings)):
            self.add_migration(version, f"added{version}")
            self.expect("applied 1", "migrate", settings)
            self.databases.commit(f"INSERT INTO added{version} VALUES (1)")

    def test_settings_suit_an_empty_database(self) -> None:
        self.expect("applied 1", "migrate", self.settings)

    def test_database_with_the_objects_of_assent(self) -> None:
        self.databases.install_assent()
        self.expect("Found non-empty schema", "migrate")
        self.expect("applied 0", "migrate", "flyway.baselineOnMigrate=true")
        for server in self.databases.servers.values():
            server.run("DROP TABLE flyway_schema_history")
        self.expect("applied 1", "migrate", self.settings)
        self.databases.commit("INSERT INTO orders VALUES (1)")

    def test_clean_drops_the_objects_of_assent(self) -> None:
        self.databases.install_assent()
        postgresql, mariadb = self.databases.servers.values()
        self.expect("cleanDisabled", "clean", self.settings)
        self.assertTrue(postgresql.run(FUNCTIONS) and mariadb.run(PROCEDURES))
        self.expect("cleaned", "clean", "flyway.cleanDisabled=false")
        self.assertNotIn("assent_outbox", self.databases.tables_of_assent())
        self.assertFalse(postgresql.run(FUNCTIONS) or mariadb.run(PROCEDURES))
        self.assertEqual(postgresql.value("SELECT count(*) FROM assent_messages.outbox"), 0)
