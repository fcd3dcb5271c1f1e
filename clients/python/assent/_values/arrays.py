"""PostgreSQL's text form of arrays: {1,2,NULL,"a, b"}."""
from typing import Any, Callable, List, Sequence


def write(items: Sequence[Any], text: Callable[[Any], str]) -> str:
    """`text` gives the text form of one element."""
    parts = []
    for item in items:
        if item is None:
            parts.append("NULL")
        elif isinstance(item, (list, tuple)):
            parts.append(write(item, text))
        else:
            escaped = text(item).replace("\\", "\\\\").replace('"', '\\"')
            parts.append(f'"{escaped}"')
    return "{" + ",".join(parts) + "}"


def read(text: str, convert: Callable[[str], Any]) -> List[Any]:
    """`convert` parses one element. Raises ValueError if the text is not an array."""
    # Bounds that do not start at 1 precede the array: [0:1]={1,2}.
    start = text.find("{")
    if start < 0 or (start > 0 and not (text[0] == "[" and text[start - 1] == "=")):
        raise ValueError(f"invalid array: {text[:40]}")
    items, end = _read_items(text, start + 1, convert)
    if end != len(text):
        raise ValueError(f"invalid array: {text[:40]}")
    return items


def _read_items(text: str, at: int, convert: Callable[[str], Any]) -> "tuple[List[Any], int]":
    """Parses from after an opening brace. Returns the items and the index after the closing one."""
    items: List[Any] = []
    while True:
        if text[at:at + 1] == "{":
            item, at = _read_items(text, at + 1, convert)
            items.append(item)
        elif text[at:at + 1] == '"':
            quoted, at = _read_quoted(text, at + 1)
            items.append(convert(quoted))
        else:
            begin = at
            while at < len(text) and text[at] not in ",}":
                at += 1
            word = text[begin:at]
            if word:
                items.append(None if word == "NULL" else convert(word))
        if text[at:at + 1] == "}":
            return items, at + 1
        if text[at:at + 1] != ",":
            raise ValueError(f"invalid array: {text[:40]}")
        at += 1


def _read_quoted(text: str, at: int) -> "tuple[str, int]":
    characters: List[str] = []
    while at < len(text):
        if text[at] == '"':
            return "".join(characters), at + 1
        if text[at] == "\\":
            at += 1
        characters.append(text[at:at + 1])
        at += 1
    raise ValueError(f"invalid array: {text[:40]}")
