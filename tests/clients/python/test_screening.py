"""Transaction control is found wherever the server would execute it, and nowhere else."""
import unittest

from assent._core.screening import MYSQL, POSTGRESQL, commands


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
