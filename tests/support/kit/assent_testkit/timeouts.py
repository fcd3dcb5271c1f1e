"""The timeout profile. Its values only detect hangs, so that a stalled machine causes no election
and no abort. A test overrides a value only if that timeout is its subject."""
from typing import Dict

HANG_TIMEOUT = 60.0  # Seconds. Detects a hang; asserts no latency.
LONG_MS = int(1000 * HANG_TIMEOUT)

# A failover has to wait for the election timeout, and a lost report for finish_grace_ms, so these
# two are shorter. A program receives only the settings that its version knows.
AGENT: Dict[str, int] = {
    "finish_grace_ms": 15_000, "link_silence_max_ms": LONG_MS, "http_idle_timeout_ms": 30_000}
COORDINATOR: Dict[str, int] = {
    **AGENT, "election_timeout_ms": 5000, "prepare_timeout_ms": LONG_MS, "apply_wait_ms": LONG_MS,
    "inspection_timeout_ms": 8000}  # assentctl waits for 10 s.
CLIENT: Dict[str, float] = dict.fromkeys(("begin", "work", "commit", "rollback", "promote"),
                                         HANG_TIMEOUT)

# For suites that wait for many failovers and lost reports.
QUICK_RECOVERY: Dict[str, int] = {"election_timeout_ms": 1000, "finish_grace_ms": 2000}
# For suites that hold a join or a lock for as long as they need.
LONG_HOLDS: Dict[str, int] = dict.fromkeys(("join_wait_ms", "lock_lease_ms", "lock_timeout_ms"),
                                           LONG_MS)
