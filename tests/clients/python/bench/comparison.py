"""One row of the benchmark."""
from typing import Callable, NamedTuple, Optional

WORKLOADS = ("read", "write")
BARE_XID = "'benchmark'"
Variant = Callable[[int], object]  # Runs that many transactions.


class Comparison(NamedTuple):
    framework: str
    database: str
    workload: str
    plain: Variant
    assent: Variant
    bare: Optional[Variant] = None  # The plain framework, which sends the XA statements itself.


def repeated(transaction: Callable[[], object]) -> Variant:
    def run(count: int) -> None:
        for _ in range(count):
            transaction()

    return run
