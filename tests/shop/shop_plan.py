"""The seeded plan: products, customers, orders, and each order's fault."""
import random
from dataclasses import dataclass, field
from threading import Event, Lock
from typing import Any, NamedTuple

HTTP_FAULTS = ("order_response_lost", "order_timeout", "disconnect_in_body",
               "disconnect_after_stock", "stock_request_lost", "stock_response_lost",
               "stock_timeout_between_writes")
RECEIVER_FAULTS = ("try_response_lost", "try_after_cancel", "confirm_response_lost",
                   "message_response_lost")
KILLS = ("kill_stock_between_writes", "kill_stock_after_stock", "kill_orders_between_writes",
         "kill_orders_after_stock", "kill_orders_near_commit", "kill_leader_between_writes",
         "kill_leader_after_stock", "kill_leader_near_commit", "kill_orders_after_try",
         "kill_receivers_after_try", "kill_agent_after_try", "kill_agent_after_message")
ORDERS_MIN = 100
_ORDERS_PER_HTTP_FAULT = 33  # Of each kind.
_ORDERS_PER_RECEIVER_FAULT = 100
_ORDERS_PER_KILL = 600


class Answer(NamedTuple):
    status: int
    body: Any


@dataclass
class Order:
    key: str
    customer: str
    sku: str
    quantity: int
    fault: str
    # All but 503, including those that the client treats as lost.
    answers: list[Answer] = field(default_factory=list)
    held: Event = field(default_factory=Event)  # The proxy is delaying this order.
    released: Event = field(default_factory=Event)
    cancelled: Event = field(default_factory=Event)  # The cancel of a delayed try is applied.
    injected: Event = field(default_factory=Event)  # The fault has happened.
    _claimed: Lock = field(default_factory=Lock)

    def claim(self, *suffixes: str) -> bool:
        """True at most once, and only if the name of the order's fault has such a suffix."""
        return self.fault.endswith(suffixes) and self._claimed.acquire(blocking=False)


class Plan:
    """The product `scarce` and the customer `poor` run out during the run. The last order has no
    fault, and is confirmed."""

    def __init__(self, count: int, seed: int) -> None:
        rng = random.Random(seed)
        skus = [f"product-{number}" for number in range(30)]
        names = [f"customer-{number}" for number in range(30)]
        self.stock = {**dict.fromkeys(skus, count * 100), "scarce": count // 2}
        self.balances = {**dict.fromkeys(names, count * 100_000), "poor": count * 100}
        self.prices = {sku: rng.randint(200, 900) for sku in self.stock}
        self.orders = []
        for number, fault in enumerate(_faults(count - 1, rng)):
            # A refused order would not reach the point of these faults.
            refusable = not (fault in KILLS + RECEIVER_FAULTS or fault.endswith("between_writes"))
            sku = "scarce" if refusable and number % 7 == 0 else rng.choice(skus)
            name = "poor" if refusable and number % 8 == 1 else rng.choice(names)
            self.orders.append(Order(f"{number}-{fault}", name, sku, rng.randint(5, 15), fault))
        self.orders.append(Order("last", names[0], skus[0], 5, "none"))

    def total(self, order: Order) -> int:
        return self.prices[order.sku] * order.quantity


def _faults(count: int, rng: random.Random) -> list[str]:
    """Spaces the kills evenly, so that each one hits a working system."""
    kills = list(KILLS * max(1, count // _ORDERS_PER_KILL))
    faults = list(HTTP_FAULTS * (count // _ORDERS_PER_HTTP_FAULT))
    faults += RECEIVER_FAULTS * max(1, count // _ORDERS_PER_RECEIVER_FAULT)
    faults += ["none"] * (count - len(faults) - len(kills))
    rng.shuffle(faults)
    rng.shuffle(kills)
    for number, kill in enumerate(kills, 1):
        faults.insert(number * count // (len(kills) + 1), kill)
    return faults
