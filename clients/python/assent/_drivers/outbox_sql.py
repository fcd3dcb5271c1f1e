"""The statements that the client sends to an outbox. `placeholder` is a format for the number of a
parameter, which counts from 1."""
from contextlib import contextmanager
from typing import Any, Iterator, List, Tuple

from .._values.message import Message, check_destination, to_json
from ..errors import Aborted, InvalidArgument
from .database_errors import Diagnosis

Call = Tuple[str, List[Any]]  # A statement and its parameters.

_POSTGRESQL = ("SELECT public.assent_publish_message({}, {}, CAST({} AS bytea), {}, {}, {}, {}, "
               "{})")
# Most drivers put parameters into the text. Hexadecimal digits arrive unchanged in every
# character set and sql_mode.
_MYSQL = f"CALL assent_publish_message({'UNHEX({}), ' * 7}{{}})"
_MISSING, _DENIED = {"42883", "1305"}, {"42501", "1370"}


def publication(message: Message, postgresql: bool, placeholder: str = "%s") -> Call:
    values: List[Any] = [message.destination, message.key, message.payload,
                         to_json(message.headers) if message.headers else None,
                         message.content_type, message.route, message.id]
    if not postgresql:
        values = [None if one is None else (one.encode() if isinstance(one, str) else one).hex()
                  for one in values]
    sql = (_POSTGRESQL if postgresql else _MYSQL).format(*map(placeholder.format, range(1, 9)))
    return sql, [*values, message.tombstone]


@contextmanager
def naming_remedy(resource: str) -> Iterator[None]:
    """Surrounds a publication. Explains why the routine could not be called."""
    try:
        yield
    except Aborted as error:
        if remedy := _remedy(resource, error.abort.database_code):
            raise Aborted(f"{error}; {remedy}", gtrid=error.gtrid, abort=error.abort) from error
        raise
    except Exception as error:
        if remedy := _remedy(resource, Diagnosis(error).code):
            raise InvalidArgument(f"{resource}: {remedy}") from error
        raise


def _remedy(resource: str, code: str) -> str:
    number = code.partition("/")[0]
    if number in _MISSING:
        return ("the routine assent_publish_message is missing: run `assentctl resource init "
                f"{resource} --outbox`, with --upgrade if the database has an older outbox")
    if number in _DENIED:
        return ("the database user can't run assent_publish_message: grant it EXECUTE on that "
                f"routine, which `assentctl resource init {resource} --outbox --upgrade` installs")
    return ""


def declaration(destination: str, test_mode: bool, dialect: str, placeholder: str = "%s") -> Call:
    """Registers a destination that takes every route, and tombstones. In production only an agent
    may do so, because it first waits until every branch is sealed."""
    if not test_mode:
        raise InvalidArgument("destinations can be declared only in test mode: in production, add "
                              f"{destination!r} to the configuration of the database's agents")
    if dialect not in ("postgresql", "mysql", "mariadb"):
        raise InvalidArgument(f"a database of the kind {dialect!r} has no outbox: test on "
                              "PostgreSQL, MariaDB or MySQL, or use publish, which needs none")
    check_destination(destination)
    prefix, if_known = (("assent_messages.", "ON CONFLICT DO NOTHING") if dialect == "postgresql"
                        else ("assent_", "ON DUPLICATE KEY UPDATE name = name"))
    return (f"INSERT INTO {prefix}destinations (name, message_bytes_max, service, kind, routes) "
            f"VALUES ({placeholder.format(1)}, 524288, false, 'kafka', '.') {if_known}",
            [destination])
