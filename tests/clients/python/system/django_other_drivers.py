"""Runs the Django tests on psycopg2 and PyMySQL. Django prefers psycopg 3 and mysqlclient, and
chooses once per process."""
import sys
from unittest import mock

import pymysql
import pytest

if __name__ == "__main__":
    mock.patch.dict(sys.modules, psycopg=None).start()
    pymysql.install_as_MySQLdb()
    sys.exit(pytest.main(["test_django.py", *sys.argv[1:]]))
