"""Packages boot/ outside the checkout with the configuration of the guide, and runs its jar."""
import shutil
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path
from xml.etree import ElementTree

from assent_testkit.cluster import shared
from assent_testkit.waiting import wait_until
from java_programs import JAVA, MAVEN, example, imports
from jvm import environment
from line_process import LineProcess
from stacks import BOOT_STACKS, StackTest, on_each

HERE = Path(__file__).parent


def package(stack: str, project: Path) -> Path:
    version = ElementTree.parse(HERE / "project/pom.xml").findtext(
        f".//{{*}}profile[{{*}}id='{stack}']//{{*}}spring-boot.version")
    assert version is not None
    shutil.copytree(HERE / "boot", project, dirs_exist_ok=True)
    pom, main = project / "pom.xml", project / "src/main"
    pom.write_text(pom.read_text("utf-8").replace("BOOT_VERSION", version), "utf-8")
    (main / "resources/application.properties").write_text(example("jdbc-url="), "utf-8")
    (main / "java/transfer/AssentConfiguration.java").write_text(
        "package transfer;\n"
        + imports("assent", "assent.jakarta", "com.zaxxer.hikari", "javax.sql",
                  *(f"org.springframework.{name}"
                    for name in ("boot.context.properties", "context.annotation",
                                 "transaction.jta")))
        + example("class AssentConfiguration").replace(  # A timeout only detects a hang.
            "localFirst(true)",
            "localFirst(true).promotionTimeout(java.time.Duration.ofMinutes(1))"),
        "utf-8")
    subprocess.run([MAVEN, "-f", project, "package"], check=True)
    return project / "target/transfer-0.jar"


class Boot(StackTest):
    application: LineProcess

    @classmethod
    def setUpClass(cls) -> None:
        cleanup = cls.enterClassContext(ExitStack())
        jar = package(cls.stack, Path(cleanup.enter_context(tempfile.TemporaryDirectory())))
        cls.application = LineProcess(
            cleanup, [*JAVA, "-jar", str(jar), "--spring.main.banner-mode=off"],
            env=environment(shared()))

    def transfer(self, command: str, answer: str, moved: int) -> None:
        before = shared().balances()
        self.assertEqual(self.application.ask(command), answer)
        wait_until("no prepared branch is left", shared().nothing_is_prepared)
        self.assertEqual(shared().balances(), [before[0] - moved, before[1] + moved])

    def test_a_transfer_commits(self) -> None:
        for amount in range(1, 5):  # The later ones take the short commit path.
            self.transfer(f"{amount} return", "ok", moved=amount)

    def test_an_exception_rolls_back_both_databases(self) -> None:
        self.transfer("7 flush-and-throw", "IllegalStateException", moved=0)

    def test_a_failed_flush_at_commit_rolls_back_both_databases(self) -> None:
        self.transfer("9 delete-account", "UnexpectedRollbackException", moved=0)


load_tests = on_each(Boot, BOOT_STACKS)
