"""The state of a scope that the guards of Django's databases read, in any thread and after the
scope has ended."""
import threading
from typing import Any, Container, Dict, Optional, Tuple
from weakref import WeakKeyDictionary

from django.conf import settings
from django.db import connections

from ..._branch import scope
from ..._values.safeguards import Safeguards

RESOURCE = "ASSENT_RESOURCE"
_THIS_HOST = ("", "localhost", "127.0.0.1", "::1")
_DEFAULT_PORTS = ("", "5432", "3306")

_of_sources: "WeakKeyDictionary[Any, Rules]" = WeakKeyDictionary()


class Rules:
    def __init__(self, safeguards: Safeguards, exclusive: bool = True, members: Container[str] = (),
                 outside: Container[str] = (), ordinary: bool = False) -> None:
        """`exclusive`: writes to all other databases are refused, also without safeguards.
        `members`: some resources that will take part. `outside`: those that a request has left out.
        `ordinary`: it begins without XA on MariaDB and MySQL, and then can't be promoted."""
        self.safeguards = safeguards
        self.exclusive = exclusive
        self.members = members
        self.ordinary = ordinary
        self.thread: Optional[threading.Thread] = None  # The scope's own, while it runs.
        self._outside = outside

    def begin(self, source: Any) -> None:
        self.thread = threading.current_thread()
        _of_sources[source] = self

    def end(self) -> None:
        self.thread = None

    def covers(self, alias: str, database: Dict[str, Any]) -> bool:
        """Whether a write to this entry of DATABASES must be part of the scope."""
        resource = database.get(RESOURCE, "")
        if resource is None or self.exclusive:
            return resource is not None
        if resource:
            return resource not in self._outside
        return any(other.get(RESOURCE) and other[RESOURCE] not in self._outside and
                   _is_second_alias(alias, database, name, other)
                   for name, other in settings.DATABASES.items())


def rules_of(source: Optional[scope.Scope]) -> Optional[Rules]:
    return None if source is None else _of_sources.get(source)


def declare_distributed() -> None:
    """For the running scope. It has no effect on a database that has begun its transaction."""
    if rules := rules_of(scope.current()):
        rules.ordinary = False


def why_unpromotable(alias: str) -> str:
    return (f"the request has begun a plain transaction on the database {alias!r}, so it can't "
            "include another database or a service: put @assent.django.distributed on the view, "
            "above its other decorators")


def _is_second_alias(alias: str, database: Dict[str, Any], name: str,
                     other: Dict[str, Any]) -> bool:
    if database.get("TEST", {}).get("MIRROR") == name:
        return True
    return (database.get("NAME") == other.get("NAME") != ":memory:" and
            _address(database) == _address(other) and alias in connections and
            connections[alias].vendor == connections[name].vendor)


def _address(database: Dict[str, Any]) -> Tuple[str, str, Any]:
    options = database.get("OPTIONS", {})
    host, port = (str(database.get(key) or options.get(key.lower(), ""))
                  for key in ("HOST", "PORT"))
    return ("" if host in _THIS_HOST else host, "" if port in _DEFAULT_PORTS else port,
            options.get("service"))
