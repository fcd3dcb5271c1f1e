"""Recognizes a block that registered engines would not see, because its body runs elsewhere."""
import asyncio
import inspect
from types import FrameType

from ..._branch.scope import caller


def ends_with_call() -> bool:
    """Whether the running task or job only enters a block, whose body runs in another context."""
    running = caller()
    outermost = None
    if isinstance(running, asyncio.Task):
        outermost = getattr(running.get_coro(), "cr_frame", None)
    else:
        frame = inspect.currentframe()
        while frame is not None:
            if _package(frame) not in ("threading", "concurrent", "anyio") and (
                    frame.f_globals.get("__name__") != "assent._branch.threads"):
                outermost = frame
            frame = frame.f_back
    return (outermost is not None and _package(outermost) in ("contextlib", "assent") and
            outermost.f_code.co_name in ("begin", "__enter__", "__aenter__"))


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]
