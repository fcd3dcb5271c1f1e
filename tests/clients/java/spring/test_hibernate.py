"""Hibernate with two session factories: under Spring, directly on JTA, and in a called service."""
from typing import Dict

import transcript
from jvm import ASSENT
from stacks import nearest_with_bitronix, on_each

CASES = ("bank.hibernate.SpringHibernate", "bank.hibernate.PlainHibernate")
WAYS = ("spring", "plain", "joined")


class Hibernate(transcript.TranscriptTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.transcript = transcript.run(cls.stack, ASSENT, *CASES, "bank.hibernate.JoinedHibernate")

    def test_nothing_differs_from_bitronix(self) -> None:
        self.assertEqual({name: result for name, result in self.transcript.items()
                          if not name.startswith("joined ")},
                         transcript.on_bitronix(nearest_with_bitronix(self.stack), *CASES))

    def test_the_commit_flushes(self) -> None:
        for way in WAYS:
            self.expect(f"{way} flush at commit", "", "first")
            self.expect(f"{way} dirty checking", "", "changed")

    def test_a_query_flushes(self) -> None:
        for way in WAYS:
            self.assertEqual(self.expect(f"{way} query", "", "first").events, "counts 1, counts 1")

    def test_a_rollback_undoes_a_flush(self) -> None:
        for way in WAYS:
            self.expect(f"{way} rollback after flush", "IllegalArgumentException", "")

    def test_an_inner_transaction_has_its_own_sessions(self) -> None:
        for way in WAYS:
            self.expect(f"{way} inner commits", "IllegalArgumentException", "inner")
            self.expect(f"{way} inner rolls back", "", "after before")

    def flush_errors(self, translated: str) -> Dict[str, str]:
        """Spring flushes a Hibernate 3 session itself. With JPA, the JTA commit does."""
        return {"spring": translated if self.stack == "spring-4" else "UnexpectedRollbackException",
                "plain": "RollbackException", "joined": "AbortedException"}

    def test_a_failed_flush_rolls_back_both_databases(self) -> None:
        for way, thrown in self.flush_errors("DataIntegrityViolationException").items():
            for database in ("postgresql", "mariadb"):
                result = self.expect(f"{way} flush fails in {database}", thrown, "first")
                self.assertIn("ConstraintViolationException", result.causes)

    def test_a_stale_version_rolls_back_both_databases(self) -> None:
        for way, thrown in self.flush_errors("HibernateOptimisticLockingFailureException").items():
            for result in (
                    self.expect(f"{way} stale version in postgresql", thrown, "winner", "first"),
                    self.expect(f"{way} stale version in mariadb", thrown, "first", "winner")):
                self.assertRegex(result.causes, "Stale(Object)?StateException")


load_tests = on_each(Hibernate)
