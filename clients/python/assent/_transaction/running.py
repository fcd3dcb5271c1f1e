"""The units that the running code belongs to. The branch layer tracks them only as scopes."""
from typing import Callable, Optional, Tuple, cast

from .._branch import scope, threads
from .unit import Unit

unit = cast(Callable[[], Optional[Unit]], scope.current)
units = cast(Callable[[], Tuple[Unit, ...]], scope.units)
starter = cast(Callable[[], Optional[Unit]], threads.starter)
