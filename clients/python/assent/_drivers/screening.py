"""Finds transaction control statements and untracked reads in SQL text."""
import enum
import re
from typing import Iterator, List, NamedTuple, Optional


class Verb(enum.Enum):
    OTHER = enum.auto()
    BEGIN = enum.auto()
    COMMIT = enum.auto()
    ROLLBACK = enum.auto()
    SAVEPOINT = enum.auto()
    ROLLBACK_TO = enum.auto()
    FORBIDDEN = enum.auto()  # Has no equivalent in savepoints.


class Command(NamedTuple):
    verb: Verb
    # The savepoint's name, the modes of BEGIN, or the first words of a forbidden statement.
    argument: str = ""


_ESCAPED = r"'[^'\\]*(?:(?:\\.|'')[^'\\]*)*'"
_REST = r"|[\w\x80-\U0010ffff][\w$\x80-\U0010ffff]*|\S"
_POSTGRESQL = (r"(?P<skip>--[^\r\n]*)|(?P<comment>/\*)|(?P<tag>\$(?:[^\W\d]\w*)?\$).*?(?P=tag)"
               rf"""|"[^"]*"|[eE]{_ESCAPED}|""")
POSTGRESQL = re.compile(_POSTGRESQL + "'[^']*'" + _REST, re.S)
# With standard_conforming_strings off.
POSTGRESQL_BACKSLASHES = re.compile(_POSTGRESQL + _ESCAPED + _REST, re.S)
# The server executes the contents of /*! ... */.
MYSQL = re.compile(r"(?P<skip>(?:--(?=\s)|#)[^\n]*|/\*M?!\d*|/\*.*?\*/|\*/(?!\*))|`[^`]*`|" +
                   _ESCAPED + "|" + _ESCAPED.replace("'", '"') + _REST, re.S)

Dialect = re.Pattern[str]

_COMMENT_EDGE = re.compile(r"/\*|\*/")
_PLAIN = re.compile(r"\s*(?:SELECT|INSERT|UPDATE|DELETE|WITH)\b", re.I)
_LEVEL = re.compile(r"(?:ISOLATION LEVEL )?(?:SERIALIZABLE|REPEATABLE READ|READ \w*COMMITTED) ?")
_READS = frozenset({"SELECT", "WITH", "VALUES", "TABLE", "SHOW", "EXPLAIN", "DESCRIBE", "(", "SET",
                    "PRAGMA", "BEGIN", "SAVEPOINT", "RELEASE", "ROLLBACK"})
_WRITES = frozenset({"INTO", "UPDATE", "DELETE"})
_MAYBE_UNTRACKED = re.compile("NOTHING|LO_|AGAINST", re.I)


def _tokens(sql: str, dialect: Dialect) -> Iterator[str]:
    position = 0
    while match := dialect.search(sql, position):
        position = match.end()
        if match.lastgroup == "comment":  # PostgreSQL's comments nest.
            depth = 1
            while depth and (edge := _COMMENT_EDGE.search(sql, position)):
                depth += 1 if edge[0] == "/*" else -1
                position = edge.end()
        elif match.lastgroup != "skip":
            yield match[0].upper()


def _statements(sql: str, dialect: Dialect) -> Iterator[List[str]]:
    words: List[str] = []
    in_function = False  # In BEGIN ATOMIC ... END, a semicolon does not end the statement.
    for token in _tokens(sql, dialect):
        if token == ";" and not in_function:
            if words:
                yield words
            words = []
            continue
        if token == "ATOMIC" and words[:1] == ["CREATE"] and words[-1] == "BEGIN":
            in_function = True
        elif token == "END" and in_function and words[-1] in (";", "ATOMIC"):
            in_function = False
        words.append(token)
    if words:
        yield words


def _classify(words: List[str], dialect: Dialect) -> Command:
    first = words[0]
    rest = [word for word in words[1:12] if word not in ("WORK", "TRANSACTION", ",")]
    name = words[-1].strip('"`')
    if first == "SAVEPOINT":
        return Command(Verb.SAVEPOINT, name)
    if first == "ROLLBACK" and rest[:1] == ["TO"]:
        return Command(Verb.ROLLBACK_TO, name)
    # In MariaDB, END and a BEGIN with more words belong to compound statements.
    begins = first == "BEGIN" and not (dialect is MYSQL and rest)
    if begins or words[:2] == ["START", "TRANSACTION"]:
        return Command(Verb.BEGIN, " ".join(rest))
    ends = first in ("COMMIT", "ROLLBACK", "ABORT") or first == "END" and dialect is not MYSQL
    if ends and rest in ([], ["AND", "NO", "CHAIN"]):
        return Command(Verb.COMMIT if first in ("COMMIT", "END") else Verb.ROLLBACK)
    if ends or words[:2] == ["PREPARE", "TRANSACTION"] or first == "XA" and "RECOVER" not in rest:
        return Command(Verb.FORBIDDEN, " ".join(words[:3]))
    return Command(Verb.OTHER)


def is_plain(sql: str) -> bool:
    """A quick test for one statement that is no transaction control, in any dialect."""
    return ";" not in sql and _PLAIN.match(sql) is not None


def commands(sql: str, dialect: Dialect) -> List[Command]:
    """One entry for each statement of the text."""
    if is_plain(sql):
        return [Command(Verb.OTHER)]
    return [_classify(words, dialect) for words in _statements(sql, dialect)]


def without_isolation(modes: str) -> str:
    """`modes`: the arguments of BEGIN."""
    return _LEVEL.sub("", modes).strip()


def why_not_serializable(sql: str, dialect: Dialect) -> Optional[str]:
    """Finds the reads that the database's SERIALIZABLE does not track, as the agents do."""
    if not _MAYBE_UNTRACKED.search(sql):
        return None
    for words in _statements(sql, dialect):
        pairs = set(zip(words, words[1:]))
        if dialect is MYSQL:
            if "MATCH" in words and ("AGAINST", "(") in pairs:
                return ("a full-text search is not isolated: search outside this transaction, "
                        "then read the rows by key")
        elif {("ON", "CONFLICT"), ("DO", "NOTHING")} <= pairs:
            return ("ON CONFLICT DO NOTHING is not serializable, because it does not lock the "
                    "existing row: use ON CONFLICT (key) DO UPDATE SET key = EXCLUDED.key "
                    "WHERE false")
        elif any((name, "(") in pairs for name in ("LO_GET", "LO_OPEN", "LO_EXPORT")):
            return "reading a large object is not serializable: use a bytea column, or a snapshot"
        elif words[0] == "DO":
            body = next((word for word in words if word.startswith("$")), "")
            if why := why_not_serializable("$".join(body.split("$")[2:-2]), dialect):
                return why
    return None


def may_write(sql: str, postgresql: bool) -> bool:
    """Whether the text changes rows or locks them for update. Does not see into functions."""
    return any(words[0] not in _READS or not _WRITES.isdisjoint(words)
               for words in _statements(sql, POSTGRESQL if postgresql else MYSQL))
