"""Finds the framework that manages a connection. A framework is imported only if the application
has imported it."""
import sys
from typing import TYPE_CHECKING, Any

from .._drivers import driver_of
from .._drivers.base import Driver

if TYPE_CHECKING:
    from .._core.unit import Unit


async def adopt(unit: "Unit", given: Any) -> Driver:
    """Binds the framework above `given`, if any, to the unit. Returns the connection's driver."""
    if isinstance(given, Driver):
        return given
    if "sqlalchemy" in sys.modules:
        from . import alchemy_binding
        driver = await alchemy_binding.adopt(unit, given)
        if driver is not None:
            return driver
    if "django.db" in sys.modules:
        from . import django_binding
        given = django_binding.adopt(unit, given)
    return driver_of(given)
