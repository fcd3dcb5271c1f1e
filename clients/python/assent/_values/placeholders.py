"""Converts the %s placeholders of Python's drivers to each database's native form."""
import re
from typing import Any, List, Mapping, Match, Tuple

from ..errors import InvalidArgument

# A percent sign, with the rest of its escape or placeholder.
_PERCENT = re.compile(r"%(?:(?P<escaped>%)|(?P<plain>s)|\((?P<name>[^()]*)\)s)?")
# A placeholder is never adjacent to a quote, unlike a pattern such as '%sam%'.
_QUOTES = "'\"`"

# A parameter's name in errors, and its value.
Bound = List[Tuple[str, Any]]


def collect(parameters: Tuple[Any, ...]) -> Any:
    """The parameters of execute(resource, sql, *parameters): values, or one collection of them."""
    if len(parameters) == 1 and isinstance(parameters[0], (list, tuple, Mapping)):
        return parameters[0]
    return parameters


def to_native(sql: str, parameters: Any, postgresql: bool) -> Tuple[str, Bound]:
    """The statement with the database's own placeholders, and a value for each. Without parameters
    or without any %s the text is left as it is."""
    if not parameters:
        return sql, []
    if isinstance(parameters, Mapping):
        return _rewrite(sql, parameters, postgresql)
    if any(match["plain"] or match["name"] for match in _PERCENT.finditer(sql)):
        return _rewrite(sql, parameters, postgresql)
    return sql, [(str(number), value) for number, value in enumerate(parameters, 1)]


def _rewrite(sql: str, parameters: Any, postgresql: bool) -> Tuple[str, Bound]:
    bound: Bound = []

    def replace(match: Match[str]) -> str:
        if match["escaped"]:
            return "%"
        before, after = sql[:match.start()][-1:], sql[match.end():][:1]
        touches = before and before in _QUOTES or after and (after in _QUOTES or after.isalnum())
        if match[0] == "%" or touches:
            raise InvalidArgument(
                f"'{(match[0] + after).strip()}' at character {match.start() + 1} of the statement"
                ": with parameters, write %% for a percent sign, and %s without quotes for a "
                f"parameter: {_shown(sql)}")
        bound.append(_choose(sql, parameters, match["name"], len(bound)))
        return f"${len(bound)}" if postgresql else "?"

    native = _PERCENT.sub(replace, sql)
    if not isinstance(parameters, Mapping) and len(bound) != len(parameters):
        raise _wrong_number(sql, parameters)
    return native, bound


def _choose(sql: str, parameters: Any, name: "str | None", index: int) -> Tuple[str, Any]:
    if isinstance(parameters, Mapping) != (name is not None):
        raise InvalidArgument("use %s with values or a list, %(name)s with a dict, and do not mix "
                              f"them: {_shown(sql)}")
    if name is None:
        if index >= len(parameters):
            raise _wrong_number(sql, parameters)
        return str(index + 1), parameters[index]
    if name not in parameters:
        raise InvalidArgument(f"no parameter '{name}' for %({name})s; the keys are: "
                              f"{', '.join(map(str, parameters))}")
    return name, parameters[name]


def _wrong_number(sql: str, parameters: Any) -> InvalidArgument:
    places = sum(1 for match in _PERCENT.finditer(sql) if match["plain"])
    # The usual reason.
    advice = "; for a list as one value, write ([...],)" if places == 1 else ""
    return InvalidArgument(f"the statement has {places} %s, and {len(parameters)} parameters were "
                           f"given{advice}: {_shown(sql)}")


def _shown(sql: str) -> str:
    return sql if len(sql) <= 200 else sql[:200] + "..."
