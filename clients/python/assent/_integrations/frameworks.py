"""Finds the framework that manages a connection. A framework is imported only if the application
has imported it."""
import sys
from typing import Any

from .._drivers.base import Driver
from .._drivers.detection import driver_of
from .._transaction.unit import Unit


class _Frameworks:
    def postpone(self, unit: Unit, resource: str, given: Any, may_enlist: bool) -> bool:
        if not (may_enlist and unit.shared.io.blocks and "django.db" in sys.modules):
            return False
        from . import django_binding
        return django_binding.postpone(unit, resource, given)

    async def adopt(self, unit: Unit, given: Any, lazily: bool) -> Driver:
        if isinstance(given, Driver):
            return given
        if "sqlalchemy" in sys.modules:
            from . import alchemy_binding
            driver = await alchemy_binding.adopt(unit, given)
            if driver is not None:
                return driver
        if "django.db" in sys.modules:
            from . import django_binding
            return django_binding.adopt(unit, given, lazily)
        return driver_of(given)


def install() -> None:
    Unit.frameworks = _Frameworks()
