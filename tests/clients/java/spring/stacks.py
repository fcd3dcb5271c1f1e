"""A stack is a profile of project/pom.xml. ASSENT_SPRING_STACKS lists those to be tested."""
import os
import unittest
from typing import Callable, Iterable, Type

STACKS = os.environ["ASSENT_SPRING_STACKS"].split()
BOOT_STACKS = [stack for stack in STACKS if stack.startswith("boot-")]


def jta_api(stack: str) -> str:
    return "jakarta" if stack in BOOT_STACKS else "javax"


def nearest_with_bitronix(stack: str) -> str:
    return "spring-5" if stack in BOOT_STACKS else stack


class StackTest(unittest.TestCase):
    stack: str


def on_each(tests: Type[StackTest],
            stacks: Iterable[str] = STACKS) -> Callable[..., unittest.TestSuite]:
    """A module's load_tests function, which repeats the class for each stack."""
    classes = [type(f"{tests.__name__}[{stack}]", (tests,),
                    {"stack": stack, "__module__": tests.__module__}) for stack in stacks]
    return lambda loader, *_: unittest.TestSuite(map(loader.loadTestsFromTestCase, classes))
