"""The error of a transaction that the client itself rolls back."""
from ..errors import Aborted
from ..outcome import Abort, AbortCause


def aborted(message: str) -> Aborted:
    return Aborted(message, abort=Abort(AbortCause.CLIENT_ROLLBACK, message=message))
