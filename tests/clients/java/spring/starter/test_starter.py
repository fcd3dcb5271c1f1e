"""Runs the JUnit tests in src/, which report their own results, and docs/guides/spring.md."""
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from assent_testkit.cluster import Cluster, shared
from java_outboxes import with_outboxes
from java_programs import JAVA, JAVAC, ROOT, example, imports, jdbc_urls

ON_BOOT_3 = os.environ.get("ASSENT_STARTER_STACK") == "boot-3"
BUILT = ROOT / "build/java" / ("starter-tests-boot-3" if ON_BOOT_3 else "starter-tests")
CLASS_PATH = (BUILT / "class-path").read_text("utf-8").strip()
GUIDE = (ROOT / "docs/guides/spring.md").read_text("utf-8")
# The libraries that the starter uses only if the application has them.
OPTIONAL = re.compile("hibernate|jpa|-orm-|persistence-api|transaction-api|jms|web|tomcat|servlet"
                      "|health|restclient|http|spring-data|boot-data|actuator|spring-test"
                      "|security|context-support|jackson")
IMPORTS = imports("assent", "assent.spring", "com.zaxxer.hikari", "javax.sql", *(
    f"org.springframework.{name}" for name in """beans.factory.annotation boot boot.autoconfigure
        boot.context.properties context.annotation jdbc.core.simple jdbc.datasource orm.jpa
        stereotype transaction.annotation transaction.support web.client""".split()),
    "org.springframework.boot." + ("orm.jpa" if ON_BOOT_3 else "jpa"))
MAIN = """
@EnableAutoConfiguration
class Main {
  public static void main(String[] arguments) {
    Bank.main(arguments);
    System.setProperty("spring.config.name", "replicas");
    Class<?>[] sources = {Main.class, Replicas.class};
    try (var context = SpringApplication.run(sources, arguments)) {
      var template = context.getBean(TransactionTemplate.class);
      template.setReadOnly(true);
      String pool = template.execute(status -> context.getBean(JdbcClient.class)
          .sql("SHOW application_name").query(String.class).single());
      org.springframework.util.Assert.state(pool.equals("replica"), pool);
    }
  }
}
"""


def environment(cluster: Cluster) -> dict[str, str]:
    postgresql, mariadb = jdbc_urls(cluster)
    return {**os.environ, **cluster.environment(), "POSTGRESQL_JDBC_URL": postgresql,
            "MARIADB_JDBC_URL": mariadb, "LEADER": cluster.members.leader().address,
            "REPLICA_JDBC_URL": postgresql + "&ApplicationName=replica"}


class Starter(unittest.TestCase):
    def junit(self, pattern: str, cluster: Cluster) -> None:
        classes = BUILT / "classes"
        self.assertEqual(subprocess.call(
            [*JAVA, "-cp", f"{CLASS_PATH}:{classes}", "RunTests", classes, pattern],
            env=environment(cluster)), 0)

    def test_junit(self) -> None:
        self.junit(os.environ.get("ASSENT_JAVA_CLASSES", "(?!Publish).*Test"), shared())

    def test_publishing(self) -> None:
        with with_outboxes() as cluster:
            self.junit("PublishTest", cluster)

    def test_calls(self) -> None:
        built = BUILT / "calls"
        class_path = (built / "class-path").read_text("utf-8").strip()
        self.assertEqual(subprocess.call(
            [*JAVA, "-cp", f"{class_path}:{built}/classes", "RunTests", built / "classes",
             ".*Test"],
            env={**environment(shared()), "ASSENT_PROPAGATE_TO": "stock, 127.0.0.1,"}), 0)

    def test_the_guides_program_needs_no_optional_library(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        source = directory / "Bank.java"
        source.write_text("package bank;\n" + IMPORTS + "".join(
            example(f"class {name}", GUIDE)
            for name in ("Bank", "Factories", "Checkout", "Replicas", "Orders", "Tenants",
                         "Shipments"))
            + MAIN, "utf-8")
        for name, text in (("application", "bank.pg.jdbc-url="), ("replicas", "replica.jdbc-url=")):
            (directory / f"{name}.properties").write_text(example(text, GUIDE), "utf-8")
        subprocess.run([*JAVAC, "-cp", CLASS_PATH, "-d", directory, source], check=True)
        (directory / "bank/Factories.class").unlink()
        (directory / "bank/Orders.class").unlink()
        jars = [jar for jar in CLASS_PATH.split(":") if not OPTIONAL.search(Path(jar).name)]
        before = shared().balances()
        subprocess.run([*JAVA, "-cp", ":".join([*jars, str(directory)]), "bank.Main",
                        "--logging.level.root=warn", "--spring.main.banner-mode=off",
                        "--assent.promotion-timeout=60s"], env=environment(shared()), check=True)
        self.assertEqual(shared().balances(), [before[0] - 50, before[1] + 50])
