"""POST /orders stores an order, reserves its goods and charges the customer in one transaction."""
import logging
from typing import Any

import assent
import assent.django
import requests
from django import forms
from django.db.models import F
from django.http import HttpRequest, JsonResponse
from django.urls import path
from django.views.decorators.http import require_POST

from . import stock
from .models import Customer, Order

logger = logging.getLogger(__name__)


class OrderForm(forms.Form):  # type: ignore[misc]
    key = forms.SlugField(max_length=64, error_messages={
        "required": "Send an Idempotency-Key header."})
    customer = forms.ModelChoiceField(Customer.objects.all())
    sku = forms.SlugField(max_length=64)
    quantity = forms.IntegerField(min_value=1, max_value=1000)


class InsufficientFunds(Exception):
    pass


def place(fields: dict[str, Any]) -> None:
    """An exception rolls back the work of both services, so nothing needs compensation."""
    order = Order.objects.create(**fields)
    order.reservation, order.total = stock.reserve(order.key, order.sku, order.quantity)
    order.save()
    payer = Customer.objects.filter(pk=order.customer_id, balance__gte=order.total)
    if not payer.update(balance=F("balance") - order.total):
        raise InsufficientFunds


def create_order(request: HttpRequest) -> JsonResponse:
    # Gunicorn passes on the truncated body of a client that has disconnected.
    if len(request.body) < int(request.headers.get("Content-Length") or 0):
        return error_response(400, "the request is incomplete")
    form = OrderForm({**request.POST.dict(), "key": request.headers.get("Idempotency-Key")})
    if not form.is_valid():
        return error_response(400, form.errors)
    fields = form.cleaned_data
    try:
        assent.django.run(lambda tx: place(fields), label="order", client_key=fields["key"])
    except assent.AlreadyCommitted:
        pass
    except stock.OutOfStock:
        return error_response(409, "out of stock")
    except InsufficientFunds:
        return error_response(402, "insufficient funds")
    except assent.KeyInUse:
        return error_response(503, "in progress: retry with the same key")
    except (assent.Aborted, assent.OutcomeUnknown, requests.RequestException) as error:
        # Thanks to client_key, a retry is safe even if the outcome is unknown.
        logger.warning("order %s: %r", fields["key"], error)
        return error_response(503, "unavailable: retry with the same key")
    return confirmation(fields)


def confirmation(fields: dict[str, Any]) -> JsonResponse:
    order = Order.objects.filter(key=fields["key"]).first()
    if order is None:  # After a crash, the commit can be decided before PostgreSQL has applied it.
        return error_response(503, "committing: retry with the same key")
    if any(getattr(order, name) != value for name, value in fields.items()):
        return error_response(422, "the key belongs to a different order: send a new key")
    return JsonResponse({"id": order.id, "total": order.total}, status=201)


def error_response(status: int, error: object) -> JsonResponse:
    return JsonResponse({"error": error}, status=status)


urlpatterns = [path("orders", require_POST(create_order))]
