"""One Spring program with JdbcTemplate, on Bitronix and on Assent."""
import zipfile

import transcript
from jvm import ASSENT, built
from stacks import jta_api, nearest_with_bitronix, on_each

CASES = "bank.parity.Parity"
ROLLED_BACK = "UnexpectedRollbackException"
COMMIT = "{0}.beforeCommit, {0}.beforeCompletion, {0}.afterCommit, {0}.committed"
DATABASES = ("postgresql", "mariadb")


class Parity(transcript.TranscriptTest):
    bitronix: transcript.Transcript

    @classmethod
    def setUpClass(cls) -> None:
        cls.bitronix = transcript.on_bitronix(nearest_with_bitronix(cls.stack), CASES)
        cls.transcript = transcript.run(cls.stack, ASSENT, CASES)

    def test_all_differences_from_bitronix_are_known(self) -> None:
        """The tests named unlike_on_bitronix describe them."""
        self.expect_same(
            self.bitronix, "first write after rollback-only", "timeout then first write",
            *(f"{database} duplicate key {how}"
              for database in DATABASES for how in ("caught", "undone")))

    def test_the_class_path_has_one_jta_api(self) -> None:
        found = set()
        for jar in (built(self.stack) / "dependency").glob("*.jar"):
            with zipfile.ZipFile(jar) as archive:
                found |= {name for name in archive.namelist()
                          if name.endswith("/transaction/UserTransaction.class")}
        self.assertEqual(found, {f"{jta_api(self.stack)}/transaction/UserTransaction.class"})

    def test_the_matrix_is_complete(self) -> None:
        modes, endings = 7, 5
        self.assertEqual(sum(name.startswith("propagation ") for name in self.transcript),
                         modes * endings * (1 + modes * (endings + 1)))

    def test_propagation_without_an_outer_method(self) -> None:
        for case, thrown, rows in (
                ("REQUIRED:RETURN", "", "inner"),
                ("REQUIRED:ROLLBACK_ONLY", "", ""),
                ("REQUIRED:RUNTIME", "IllegalArgumentException", ""),
                ("REQUIRED:CHECKED", "IOException", "inner"),
                ("REQUIRED:ERROR", "LinkageError", ""),
                ("REQUIRES_NEW:RUNTIME", "IllegalArgumentException", ""),
                ("NESTED:RUNTIME", "IllegalArgumentException", ""),
                ("SUPPORTS:RUNTIME", "IllegalArgumentException", "inner"),
                ("NOT_SUPPORTED:RUNTIME", "IllegalArgumentException", "inner"),
                ("NEVER:RUNTIME", "IllegalArgumentException", "inner"),
                ("MANDATORY:RETURN", "IllegalTransactionStateException", "")):
            self.expect(f"propagation {case}", thrown, rows)

    def test_propagation_in_an_outer_method(self) -> None:
        for case, thrown, rows in (
                ("REQUIRED:RETURN in REQUIRED:RETURN", "", "after before inner"),
                ("REQUIRED:RUNTIME in REQUIRED:RETURN", ROLLED_BACK, ""),
                ("REQUIRED:ROLLBACK_ONLY in REQUIRED:RETURN", ROLLED_BACK, ""),
                ("REQUIRED:CHECKED in REQUIRED:UNCAUGHT", "IOException", "before inner"),
                ("REQUIRED:RUNTIME in NOT_SUPPORTED:ERROR", "LinkageError", "after before"),
                ("REQUIRES_NEW:RETURN in REQUIRED:RUNTIME", "IllegalArgumentException", "inner"),
                ("REQUIRES_NEW:ERROR in REQUIRED:RETURN", "", "after before"),
                ("NESTED:RETURN in REQUIRED:UNCAUGHT", "NestedTransactionNotSupportedException",
                 ""),
                ("SUPPORTS:RETURN in REQUIRED:ROLLBACK_ONLY", "", ""),
                ("NOT_SUPPORTED:RETURN in REQUIRED:ROLLBACK_ONLY", "", "inner"),
                ("MANDATORY:RETURN in REQUIRES_NEW:RETURN", "", "after before inner"),
                ("NEVER:RETURN in REQUIRED:UNCAUGHT", "IllegalTransactionStateException", "")):
            self.expect(f"propagation {case}", thrown, rows)

    def test_rollback_rules(self) -> None:
        for rule, committing, rolling_back in (
                ("default", "IOException", "IllegalStateException"),
                ("rollbackFor", "TimeoutException", "FileNotFoundException"),
                ("rollbackForClassName", "TimeoutException", "FileNotFoundException"),
                ("noRollbackFor", "NumberFormatException", "IllegalStateException"),
                ("noRollbackForClassName", "NumberFormatException", "IllegalStateException"),
                ("specificCommit", "FileNotFoundException", "IOException"),
                ("specificRollback", "LinkageError", "NumberFormatException"),
                ("jtaRollbackOn", "TimeoutException", "IOException"),
                ("jtaDontRollbackOn", "IllegalArgumentException", "IllegalStateException")):
            self.expect(f"rule {rule} {committing}", committing, "inner")
            self.expect(f"rule {rule} {committing} caught", "", "before inner")
            self.expect(f"rule {rule} {rolling_back}", rolling_back, "")
            self.expect(f"rule {rule} {rolling_back} caught", ROLLED_BACK, "")

    def test_the_annotation_of_jta(self) -> None:
        self.expect("annotation REQUIRED:RUNTIME", "IllegalArgumentException", "")
        self.expect("annotation REQUIRES_NEW:RETURN in REQUIRED:RUNTIME",
                    "IllegalArgumentException", "inner")

    def test_callbacks(self) -> None:
        self.assertEqual(
            self.transcript["propagation REQUIRES_NEW:RETURN in REQUIRED:RUNTIME"].events,
            f"outer in transaction, outer.suspend, inner in transaction, {COMMIT.format('inner')}, "
            "outer.resume, status 0, outer.beforeCompletion, outer.rolledBack")
        self.expect("callback beforeCommit throws", "IllegalArgumentException", "")
        self.expect("callback afterCommit throws", "IllegalArgumentException", "inner")
        self.expect("synchronization writes", "", "callback inner")
        self.expect("synchronization throws", ROLLED_BACK, "")

    def test_read_only_is_a_hint(self) -> None:
        self.assertIn("beforeReadOnlyCommit", self.expect("readOnly reads", "", "before").events)
        self.expect("readOnly writes", "", "inner")

    def test_timeouts(self) -> None:
        self.expect("timeout", ROLLED_BACK, "")
        self.expect("timeout then write", ROLLED_BACK, "")
        self.assertEqual(self.expect("timeout then metadata", ROLLED_BACK, "").events, "PostgreSQL")
        self.expect("timeout not reached", "", "inner")
        self.expect("timeout of inner", "", "after before")
        self.expect("timeout is not inherited", "", "after")

    def test_a_held_connection_stays_in_its_transaction(self) -> None:
        commits = "held across REQUIRES_NEW:RUNTIME in REQUIRED:RETURN"
        rolls_back = "held across REQUIRES_NEW:RETURN in REQUIRED:RUNTIME"
        self.expect(f"postgresql {commits}", "", "after before", mariadb="")
        self.expect(f"mariadb {commits}", "", "", mariadb="after before")
        self.expect(f"postgresql {rolls_back}", "IllegalArgumentException", "inner", mariadb="")
        self.expect(f"mariadb {rolls_back}", "IllegalArgumentException", "", mariadb="inner")

    def test_proxies_of_a_data_source_take_part(self) -> None:
        for kind in ("lazy", "transaction-aware"):
            self.expect(f"postgresql {kind} proxy:RETURN", "", "inner", mariadb="")
            self.expect(f"mariadb {kind} proxy:RUNTIME", "IllegalArgumentException", "")

    def test_the_exception_of_a_late_first_write_is_unlike_on_bitronix(self) -> None:
        for name, thrown in (("first write after rollback-only", ROLLED_BACK),
                             ("timeout then first write", "CannotGetJdbcConnectionException")):
            self.expect(name, thrown, "")
            theirs = self.bitronix[name]
            self.assertEqual((theirs.thrown, theirs.postgresql, theirs.mariadb),
                             ("UncategorizedSQLException", "", ""))

    def test_a_caught_failure_prevents_the_commit_unlike_on_bitronix(self) -> None:
        for database, kept_by_postgresql in (("postgresql", ""), ("mariadb", "inner")):
            name = f"{database} duplicate key caught"
            self.expect(name, ROLLED_BACK, "")
            # PostgreSQL rolls back a failed transaction at PREPARE, and Bitronix reports success.
            theirs = self.bitronix[name]
            self.assertEqual((theirs.thrown, theirs.postgresql, theirs.mariadb),
                             ("", kept_by_postgresql, "inner"))

    def test_a_savepoint_undoes_a_failure_unlike_on_bitronix(self) -> None:
        self.expect("postgresql duplicate key undone", "", "after inner", mariadb="")
        self.expect("mariadb duplicate key undone", "", "", mariadb="after inner")
        for database in DATABASES:
            self.assertIn("cannot set a savepoint",
                          self.bitronix[f"{database} duplicate key undone"].causes)


load_tests = on_each(Parity)
