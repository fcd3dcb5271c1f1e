"""The error of a transaction that the client itself rolls back."""
from ..errors import Aborted
from ..outcome import Abort, AbortCause, BranchCause


class WorkFailed(Aborted):
    """The application has failed the work of a join. The join itself has no error."""


def aborted(message: str) -> Aborted:
    return Aborted(message, abort=Abort(AbortCause.CLIENT_ROLLBACK, message=message))


def transient(message: str, resource: str = "",
              cause: BranchCause = BranchCause.UNAVAILABLE) -> Aborted:
    return Aborted(message, abort=Abort(AbortCause.BRANCH_VOTED_NO, resource, cause,
                                        message=message))
