"""With Django's own backends: refuses writes that would not be part of the running transaction."""
from typing import Any

from django.db.backends.utils import CursorWrapper

from ..._branch import threads
from ..._branch.guard import late_work
from ..._branch.patching import wrap_method
from ..._drivers.screening import may_write
from ..._integrations.django.backend import ScopeMixin
from ..._integrations.django.scope import scope_of
from ..._integrations.django.rules import RESOURCE
from ..._transaction import running
from . import binding


def _refuse_escape(original: Any, cursor: Any, sql: Any, *args: Any, **kwargs: Any) -> Any:
    database = cursor.db
    if isinstance(database, ScopeMixin):
        return original(cursor, sql, *args, **kwargs)
    unit = running.unit() or running.starter()
    binding.note_refusal(database)  # callproc() bypasses Django's execute wrappers.
    resource = database.settings_dict.get(RESOURCE, "")
    if (unit is None or resource is None or scope_of(unit) or unit.shared.test_mode or
            binding.guard_behind(database.connection) or
            not may_write(str(sql), database.vendor == "postgresql")):
        return original(cursor, sql, *args, **kwargs)
    if unit.sealed:
        raise late_work(database.alias)
    remedy = ("use assent.django.atomic() or assent.django.Middleware, include the alias in "
              "`using`, and write from the thread that began the transaction" if resource else
              f"set its {RESOURCE}, to None if it is to commit independently")
    raise unit.refuse(f"a write to the database {database.alias!r} would not be part of the "
                      f"transaction: {remedy}")


def install_hooks() -> None:
    threads.install_hooks()
    for name in ("execute", "executemany", "callproc"):
        wrap_method(CursorWrapper, name, _refuse_escape)
