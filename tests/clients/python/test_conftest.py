"""The protections that conftest.py gives every test."""
import ctypes
import os
from unittest import mock


def test_variables_stay_out_of_the_environment_that_grpc_reads() -> None:
    getenv = ctypes.CDLL(None).getenv
    getenv.restype = ctypes.c_char_p
    with mock.patch.dict(os.environ, ASSENT_TEST_ADDED="1"):
        assert os.getenv("ASSENT_TEST_ADDED") == "1"
        assert getenv(b"ASSENT_TEST_ADDED") is None
