"""Calls the stock service inside the current transaction."""
import assent
import requests
from django.conf import settings
from urllib3.util import Retry

from .errors import Refusal

TIMEOUT_SECONDS = 3

# The idempotency key makes it safe to retry a POST after a timeout or a lost response.
_http = requests.Session()
_http.mount(settings.STOCK_SERVICE, requests.adapters.HTTPAdapter(
    max_retries=Retry(total=3, allowed_methods=["POST"], backoff_factor=0.2)))


def reserve(order_key: str, sku: str, quantity: int) -> tuple[int, int]:
    """Returns the reservation's id and the total price. assent.headers() promotes the request's
    transaction to a global one."""
    response = _http.post(
        f"{settings.STOCK_SERVICE}/reservations",
        json={"orderKey": order_key, "sku": sku, "quantity": quantity},
        headers={**assent.headers(), "Idempotency-Key": f"reserve-{sku}"},
        timeout=TIMEOUT_SECONDS)
    if response.status_code == 409:
        raise Refusal(409, "out of stock")
    response.raise_for_status()
    reservation = response.json()
    return reservation["id"], reservation["total"]
