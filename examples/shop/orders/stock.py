"""Calls the stock service inside the current transaction."""
import assent
import requests
from django.conf import settings
from urllib3.util import Retry

TIMEOUT_SECONDS = 3

# The idempotency key makes it safe to retry a POST after a timeout or a lost response.
_http = requests.Session()
_http.mount(settings.STOCK_SERVICE, requests.adapters.HTTPAdapter(
    max_retries=Retry(total=3, allowed_methods=["POST"], backoff_factor=0.2)))


class OutOfStock(Exception):
    pass


def reserve(order_key: str, sku: str, quantity: int) -> tuple[int, int]:
    """Returns the reservation's id and the total price."""
    response = _http.post(
        f"{settings.STOCK_SERVICE}/reservations",
        json={"orderKey": order_key, "sku": sku, "quantity": quantity},
        headers={**assent.headers(), "Idempotency-Key": f"reserve-{sku}"},
        timeout=TIMEOUT_SECONDS)
    # Assent's middleware also responds with 409, if the transaction has been aborted.
    if response.status_code == 409 and response.json()["code"] == "OUT_OF_STOCK":
        raise OutOfStock
    response.raise_for_status()
    reservation = response.json()
    return reservation["id"], reservation["total"]
