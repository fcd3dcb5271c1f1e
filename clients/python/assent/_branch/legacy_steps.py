"""BranchSteps for servers that do not send them. This is the only code that reads or writes the SQL
of a branch. It is frozen, like the statements of those servers."""
from ..v1.common_pb2 import BranchStatements, BranchSteps

_SERIALIZABLE = "ISOLATION LEVEL SERIALIZABLE"
_ENDED = "the Assent transaction was ended on this connection"
_TRAPPED = "COMMIT is not allowed in an Assent transaction"


def _fail_if(condition: str, token: str) -> str:
    # The server assembles the token, because some drivers quote the statement in every error.
    return (f"SELECT (CASE WHEN {condition} THEN concat('{token[0]}', '{token[1:]}') "
            "ELSE '0' END)::int")


def legacy_steps(kind: str, statements: BranchStatements, mark: str) -> BranchSteps:
    """Fills the steps that this client uses."""
    steps = BranchSteps(serializable=any(_SERIALIZABLE in sql for sql in statements.begin),
                        tied_to_session=kind != "postgresql")
    check = statements.check_primary if steps.tied_to_session else ""
    for step, sql in ((steps.commit, statements.commit), (steps.rollback, statements.rollback)):
        if check and statements.mark:  # MariaDB, which has compound statements.
            step.append(f"BEGIN NOT ATOMIC {check}; {sql}; END")
        else:
            step.extend([check, sql] if check else [sql])
    if statements.mark:
        steps.other_session_token = f"session {mark} was reset"
    if statements.prepare_tells:
        steps.begin_inside.extend(statements.begin[0].split("; ")[1:])
    if statements.prepare_tells or statements.begin[:] in (["BEGIN"], [f"BEGIN {_SERIALIZABLE}"]):
        steps.marker = "SET LOCAL assent.enlisted = 'on'"
        steps.marker_check = _fail_if(
            "current_setting('assent.enlisted', true) IS DISTINCT FROM 'on'", _ENDED)
        steps.commit_trap = ("DECLARE assent_guard CURSOR WITH HOLD FOR " +
                             _fail_if("random() < 2", _TRAPPED))
        steps.release_trap = "CLOSE assent_guard"
        steps.ended_token, steps.trap_token = _ENDED, _TRAPPED
    return steps
