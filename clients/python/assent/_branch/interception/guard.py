"""The guard of a connection that the application has passed in."""
from .. import threads
from ..guard import Guard
from . import driver_hooks, pools


class InterceptingGuard(Guard):
    intercepts = True

    def attach(self) -> None:
        driver_hooks.install_hooks(self.driver.package)
        threads.install_hooks()
        pools.install_hooks()
        super().attach()
