"""Finds the framework that manages a connection. A framework is imported only if the application
has imported it."""
import sys
from typing import TYPE_CHECKING, Any

from .._drivers.base import Driver
from .._drivers.detection import driver_of

if TYPE_CHECKING:
    from .._transaction.unit import Unit


def postpone(unit: "Unit", resource: str, given: Any, may_enlist: bool) -> bool:
    """Whether a framework will open the connection, and enlist it, at its first use."""
    if not (may_enlist and unit.shared.io.blocks and "django.db" in sys.modules):
        return False
    from . import django_binding
    return django_binding.postpone(unit, resource, given)


async def adopt(unit: "Unit", given: Any, lazily: bool) -> Driver:
    """Binds the framework above `given`, if any, to the unit. Returns the connection's driver.
    `lazily`: the branch may wait for the first use of the connection."""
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
