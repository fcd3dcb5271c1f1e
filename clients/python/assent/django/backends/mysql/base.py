"""Django loads the backend from this module."""
from django.db.backends.mysql import base

from .. import ScopeMixin


class DatabaseWrapper(ScopeMixin, base.DatabaseWrapper):  # type: ignore[misc]
    pass
