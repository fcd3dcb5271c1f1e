"""Runs the Django tests on psycopg2 and PyMySQL. Django prefers psycopg 3 and mysqlclient, and
chooses once per process. ASSENT_TEST_DJANGO_SUITE names another file."""
import os
import sys
from unittest import mock

import pymysql
import pytest

if __name__ == "__main__":
    mock.patch.dict(sys.modules, psycopg=None).start()
    pymysql.install_as_MySQLdb()
    sys.exit(pytest.main([os.environ.get("ASSENT_TEST_DJANGO_SUITE", "test_django.py"),
                          *sys.argv[1:]]))
