"""Screened SQL is found wherever the server would execute it, and nowhere else."""
import unittest

from assent._drivers.screening import MYSQL, POSTGRESQL, commands, why_not_serializable


class Screening(unittest.TestCase):
    def test_verbs(self) -> None:
        for dialect, sql, verbs in (
                (POSTGRESQL, "/* /* */ SELECT */ -- x\n end work;", "COMMIT"),
                (POSTGRESQL, r"SELECT '\'; COMMIT --'", "OTHER COMMIT"),
                (POSTGRESQL, r"SELECT E'\'; COMMIT --'", "OTHER"),
                (POSTGRESQL, "DO $x$ BEGIN NULL; END $x$; SELECT a$$; ABORT --$$",
                 "OTHER OTHER ROLLBACK"),
                (POSTGRESQL, "CREATE PROCEDURE p() BEGIN ATOMIC SELECT 1; END; END",
                 "OTHER COMMIT"),
                (POSTGRESQL, "ROLLBACK WORK TO s; ROLLBACK AND CHAIN", "ROLLBACK_TO FORBIDDEN"),
                (MYSQL, r"SELECT '\'; COMMIT', `;COMMIT` # ; COMMIT", "OTHER"),
                (MYSQL, "SELECT 1--1; /*!50000 XA END 'x' */", "OTHER FORBIDDEN"),
                (MYSQL, "BEGIN NOT ATOMIC SELECT 1; END", "OTHER OTHER")):
            with self.subTest(sql):
                self.assertEqual(" ".join(one.verb.name for one in commands(sql, dialect)), verbs)

    def test_untracked_reads(self) -> None:
        for dialect, sql, refused in (
                (POSTGRESQL, "insert into t values (1) on conflict (a) do /**/ nothing", True),
                (POSTGRESQL, "SELECT 1; SELECT pg_catalog.lo_open (1, 2)", True),
                (POSTGRESQL, "DO LANGUAGE plpgsql $x$BEGIN NULL; PERFORM lo_get(1); END$x$", True),
                (POSTGRESQL, "DO $$BEGIN PERFORM 'lo_get(1)'; END$$", False),
                (POSTGRESQL, "SELECT lo_open, 'lo_get(1)', $$ lo_get(1)$$ -- lo_get(1)", False),
                (POSTGRESQL, "MERGE INTO t USING s ON a = b WHEN MATCHED THEN DO NOTHING", False),
                (MYSQL, "SELECT 1 FROM t /*! WHERE match s against ('a') */", True),
                (MYSQL, "SELECT lo_get(1), ' MATCH (s) AGAINST(1)' # MATCH (s) AGAINST(1)", False)):
            with self.subTest(sql):
                self.assertEqual(bool(why_not_serializable(sql, dialect)), refused)
