"""Fails when a new release of a driver adds a public method that has no hook. If the method runs
SQL or reads a reply without calling a hooked method, add a hook. Otherwise, list it in
unhooked_methods.txt."""
import importlib
import inspect
from pathlib import Path
from typing import Set, Tuple

from assent._branch import patching
from assent._branch.interception import driver_hooks

MODULES = "MySQLdb.connections aiomysql asyncpg mysql.connector psycopg psycopg2 pymysql".split()


def unhooked_methods() -> Set[Tuple[str, str]]:
    """The package and the name of each, for the classes that have any hook."""
    packages = {importlib.import_module(name).__name__.partition(".")[0] for name in MODULES}
    for name in MODULES:
        driver_hooks.install_hooks(name.removesuffix(".connections"))
    wrappers = [wrapper for wrapper, _ in patching._wrapped.values()]
    classes = {cls: cls.__module__.partition(".")[0] for cls, _ in patching._wrapped
               if "Pool" not in cls.__name__}
    return {(package, name) for cls, package in classes.items() if package in packages
            for name, method in inspect.getmembers(cls, inspect.isroutine)
            if not name.startswith("_") and method not in wrappers}


def test_no_new_method_lacks_a_hook() -> None:
    lines = Path(__file__).with_name("unhooked_methods.txt").read_text("utf-8").splitlines()
    known = {(package, name) for package, *names in map(str.split, lines) for name in names}
    assert unhooked_methods() - known == set()
