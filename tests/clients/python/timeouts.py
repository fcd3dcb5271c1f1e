"""Importing this module extends the package's fixed timeouts for single calls, which a busy machine
may exceed. `Patience` still limits how long a call is retried."""
import functools
from typing import Any
from unittest import mock

import assent
from assent._transport import channels

HANG_TIMEOUT = 60  # Seconds. Detects a hang; asserts no latency.
PATIENCE = assent.Patience(one_try=HANG_TIMEOUT, begin=HANG_TIMEOUT, work=HANG_TIMEOUT,
                           commit=HANG_TIMEOUT, rollback=HANG_TIMEOUT)

_channel_options = channels._options


@functools.wraps(_channel_options)
def _with_long_keepalive(*arguments: Any) -> Any:
    return [(key, 1000 * HANG_TIMEOUT if key.endswith("_timeout_ms") else value)
            for key, value in _channel_options(*arguments)]


mock.patch.object(channels, "_options", _with_long_keepalive).start()
for _name in ("_transport.attendance._GOODBYE_TIMEOUT", "_transport.coordinators._TRY_MIN",
              "_transport.frames._PING_TIMEOUT", "_transaction.transaction._LEAVING",
              "_transaction.reports._TIMEOUT", "_transaction.holding._RELEASE_WAIT"):
    mock.patch(f"assent.{_name}", HANG_TIMEOUT).start()
