"""The data and helpers with which a middleware forwards a request to another worker."""
import json
from typing import IO, Any, Callable, Dict, List, Mapping, NamedTuple, Tuple, Union

from ..._transaction.parkings import Seat
from ..._transaction.unit import Unit
from ..responses import Response
from .door import Message

OBJECTS = "assent.objects"  # In a forwarded request: the names of the omitted objects.
_BODY_BYTES_MAX = 64 << 20


class NotPassable(Exception):
    """The holder would not get the whole request."""


class Relay(NamedTuple):
    seat: Seat
    pack: Callable[[], Message]  # It may raise NotPassable.


def pack_response(response: Response) -> Message:
    return Message([response.status, response.headers], response.body)


def unpack_response(message: Message) -> Response:
    status, headers = message.head
    return Response(status, [(name, value) for name, value in headers], message.body)


def read_body(stream: Union[IO[bytes], Any]) -> bytes:
    body: bytes = stream.read(_BODY_BYTES_MAX + 1)
    if len(body) > _BODY_BYTES_MAX:
        raise NotPassable(f"its body has more than {_BODY_BYTES_MAX} bytes")
    return body


def split(values: Mapping[str, Any], reruns_outer: bool) -> Tuple[Dict[str, Any], List[str]]:
    """Splits the values that middleware added to a request into data and the names of other
    objects. `reruns_outer`: the holder also runs outer middleware, which may add those again."""
    data = {name: value for name, value in values.items() if is_data(value)}
    objects = [name for name in values if name not in data]
    if objects and not reruns_outer:
        raise NotPassable(_added(objects[0]))
    return data, objects


def check_objects(join: Unit, *places: Mapping[str, Any]) -> None:
    """In the holder. `places`: the parts of the request that should have the objects again."""
    for name in places[0].get(OBJECTS, ()):
        if not any(name in place for place in places):
            raise join.refuse(f"another worker has passed the request on, but {_added(name)}")


def _added(name: str) -> str:
    return f"the server or middleware around Assent's has added the object {name!r} to it"


def is_data(value: object) -> bool:
    try:
        json.dumps(value)
    except (TypeError, ValueError):
        return False
    return True
