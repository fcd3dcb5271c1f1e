"""Reads the metrics of a server that may be starting or stopped."""
import re
from contextlib import closing
from http.client import HTTPConnection


def read_metrics(connection: HTTPConnection, retries: int = 3) -> str:
    """The page, which is empty only if no server listens."""
    try:
        with closing(connection):
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()
    except ConnectionRefusedError:
        return ""
    except ConnectionError:
        # The server closes the connection if this process stalls for 2 s before the request.
        if not retries:
            raise
        return read_metrics(connection, retries - 1)


def total(page: str, name: str, label: str = "") -> int:
    """The sum of the metric's series that have this label."""
    series = re.findall(rf"^{name}({{.*}})? (\d+)$", page, re.MULTILINE)
    return sum(int(value) for labels, value in series if label in labels)
