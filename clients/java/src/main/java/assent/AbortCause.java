package assent;

/** Why a transaction was aborted. proto/assent/v1/common.proto describes the values. */
public enum AbortCause {
  UNSPECIFIED,
  CLIENT_ROLLBACK,
  DEADLINE_PASSED,
  PREPARE_TIMEOUT,
  AGENT_UNREACHABLE,
  BRANCH_VOTED_NO,
  BRANCH_LOST,
  PRESUMED,
  LOG_REFUSED,
  KEY_CONFLICT,
  CLIENT_GONE,
  DEADLOCK,
  JOIN_UNFINISHED,
  SELF_DEADLOCK
}
