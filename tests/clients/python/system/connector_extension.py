"""Runs the guard tests on mysql-connector's C extension. They need a process of their own: the
extension bundles OpenSSL, and fails to load once the system's older version is loaded."""
import sys
from typing import Any

import _mysql_connector  # noqa: F401
import mysql.connector
import pytest
import test_guards


class Extension(test_guards.Shared.Connector):
    def connect(self) -> Any:
        return mysql.connector.CMySQLConnection(**self.cluster.mariadb)

    def test_failure_in_next_result(self) -> None:
        self.assert_failure_is_noticed(lambda: self.own.next_result(), lambda: self.own.cmd_query(
            f"DO 1; {test_guards.DUPLICATE}"))


if __name__ == "__main__":
    sys.exit(pytest.main([__file__, *sys.argv[1:]]))
