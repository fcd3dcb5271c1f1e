"""The methods of Python 3.11's unittest that the tests need on older versions."""
import unittest
from contextlib import AsyncExitStack, ExitStack
from typing import Any


def _enter_context(test: unittest.TestCase, manager: Any) -> Any:
    stack = ExitStack()
    test.addCleanup(stack.close)
    return stack.enter_context(manager)


async def _enter_async_context(test: unittest.IsolatedAsyncioTestCase, manager: Any) -> Any:
    stack = AsyncExitStack()
    test.addAsyncCleanup(stack.aclose)
    return await stack.enter_async_context(manager)


def install() -> None:
    setattr(unittest.TestCase, "enterContext", _enter_context)
    setattr(unittest.IsolatedAsyncioTestCase, "enterAsyncContext", _enter_async_context)
