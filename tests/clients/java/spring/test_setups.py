"""Spring on Assent with unusual settings, mistakes, servers that are down, and joins."""
import socket

import transcript
from jvm import ASSENT
from stacks import on_each

ROLLED_BACK = "UnexpectedRollbackException"


class Setups(transcript.TranscriptTest):
    closed: str

    @classmethod
    def setUpClass(cls) -> None:
        with socket.socket() as reserved:
            reserved.bind(("127.0.0.1", 0))
            cls.closed = f"127.0.0.1:{reserved.getsockname()[1]}"
            cls.transcript = transcript.run(
                cls.stack, ASSENT, *(f"bank.setups.{name}Cases"
                                     for name in ("Join", "Mistake", "Outage", "Pool")),
                variables={"CLOSED_ADDRESS": cls.closed})

    def expect_failure(self, name: str, *texts: str) -> None:
        """Nothing is kept, and the exception explains why."""
        result = self.transcript[name]
        self.assertEqual((result.postgresql, result.mariadb), ("", ""), result)
        for text in texts:
            self.assertIn(text, result.causes)

    def test_transactional_methods_take_part_in_a_join(self) -> None:
        self.expect("join commits", "", "caller joined")
        self.expect("join, caller fails", "IllegalArgumentException", "")
        self.expect("join with a callback", "", "callback caller")

    def test_a_failure_in_a_join_aborts_the_caller(self) -> None:
        self.expect("join fails", ROLLED_BACK, "")
        self.assertEqual(self.expect("join catches a failure", ROLLED_BACK, "").events,
                         "caught IllegalArgumentException, caught AbortedException")

    def test_requires_new_leaves_a_join(self) -> None:
        self.expect("join with REQUIRES_NEW, caller fails", "IllegalArgumentException", "inner")

    def test_a_pool_of_one_connection_is_enough(self) -> None:
        self.expect("one connection", "", "first last outside")

    def test_requires_new_needs_a_second_connection(self) -> None:
        self.expect_failure("exhausted pool", "CannotGetJdbcConnectionException", "bank_pg",
                            "Connection is not available")

    def test_a_pool_without_auto_commit_keeps_that_setting(self) -> None:
        self.expect("autoCommit off", "", "first last")

    def test_an_isolation_level_applies_to_one_transaction(self) -> None:
        usual = "read committed, REPEATABLE-READ"
        self.assertEqual(self.expect("isolation adapter", "", "first last strict").events,
                         f"{usual}, serializable, SERIALIZABLE, {usual}")

    def test_local_transactions_still_work(self) -> None:
        self.expect("local transactions", "", "last")

    def test_a_wrong_resource_name_is_explained(self) -> None:
        self.expect_failure("misspelt resource", "no agent serves resource 'bank_gp'", "bank_pg")
        self.expect_failure("resource of another database", "bank_my", "another kind of database")

    def test_a_pool_around_the_data_source_is_refused(self) -> None:
        for name in ("outer pool starts early", "outer pool starts in a transaction"):
            self.expect_failure(name, "put the pool inside")

    def test_the_application_need_not_reach_an_agent(self) -> None:
        self.expect("agent unreachable", "", "inner")

    def test_xml_can_name_the_arguments_of_a_constructor(self) -> None:
        self.expect("agent unreachable, XML", "", "inner")

    def test_an_unreachable_server_is_named(self) -> None:
        self.expect_failure("coordinator down", "TransientDataAccessResourceException",
                            f"coordinator {self.closed}")
        self.expect_failure("database down", "SQLTransientConnectionException", "bank_pg",
                            self.closed)

    def test_a_lost_connection_rolls_back_both_databases(self) -> None:
        self.expect_failure("postgresql connection lost", ROLLED_BACK, "bank_pg")
        self.expect_failure("mariadb connection lost", ROLLED_BACK, "bank_my")


load_tests = on_each(Setups)
