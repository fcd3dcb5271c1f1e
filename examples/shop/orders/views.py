"""Each request is one transaction. Only a new order involves the stock service, and therefore
Assent's servers."""
import json
from typing import Any

import assent
from django import forms
from django.db import connection
from django.http import HttpRequest, JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path
from django.views.decorators.http import require_GET, require_POST

from . import receivers, stock
from .errors import Refusal
from .models import Customer, Order


class CustomerForm(forms.Form):  # type: ignore[misc]
    name = forms.SlugField(max_length=64)
    balance = forms.IntegerField(min_value=0, max_value=10**12)


class OrderForm(forms.Form):  # type: ignore[misc]
    key = forms.SlugField(max_length=64, error_messages={
        "required": "Send an Idempotency-Key header."})
    customer = forms.ModelChoiceField(Customer.objects.all())
    sku = forms.SlugField(max_length=64)
    quantity = forms.IntegerField(min_value=1, max_value=1000)


def validate(form_class: type[forms.Form], request: HttpRequest, **extra: Any) -> dict[str, Any]:
    # Gunicorn passes on the truncated body of a client that has disconnected.
    if len(request.body) < int(request.headers.get("Content-Length") or 0):
        raise Refusal(400, "the request is incomplete")
    form = form_class({**request.POST.dict(), **extra})
    if not form.is_valid():
        raise Refusal(400, form.errors)
    return dict(form.cleaned_data)


def create_customer(request: HttpRequest) -> JsonResponse:
    fields = validate(CustomerForm, request)
    _, created = Customer.objects.get_or_create(name=fields["name"], defaults=fields)
    if not created:
        raise Refusal(409, "the customer exists")
    return JsonResponse(fields, status=201)


def show_customer(request: HttpRequest, name: str) -> JsonResponse:
    customer = get_object_or_404(Customer, name=name)
    return JsonResponse({"name": customer.name, "balance": customer.balance})


def create_order(request: HttpRequest) -> JsonResponse:
    fields = validate(OrderForm, request, key=request.headers.get("Idempotency-Key"))
    # The unique index makes a duplicate wait until the first request has committed or rolled back.
    order, created = Order.objects.get_or_create(key=fields["key"], defaults=fields)
    if created:
        order.reservation, order.total = stock.reserve(order.key, order.sku, order.quantity)
        order.save()
        reserve_payment(order)
        publish_event(order)
    elif any(getattr(order, name) != value for name, value in fields.items()):
        raise Refusal(422, "the key belongs to a different order: send a new key")
    return JsonResponse({"id": order.id, "total": order.total}, status=201)


def reserve_payment(order: Order) -> None:
    """The agent confirms the payment if the order commits, and cancels it otherwise."""
    payment = {"orderKey": order.key, "customer": order.customer_id, "amount": order.total}
    try:
        assent.current().execute("payments", "TRY reserve(%s)", json.dumps(payment))
    except assent.Aborted as error:
        if error.abort.database_code == "HTTP 402":
            raise Refusal(402, "insufficient funds") from error  # The goods return by rollback.
        raise


def publish_event(order: Order) -> None:
    """The agent sends it once both databases show the order, in order for each customer."""
    event = {"orderKey": order.key, "reservation": order.reservation}
    with connection.cursor() as cursor:
        cursor.execute("SELECT assent_publish('order_events', %s, %s)",
                       [order.customer_id, json.dumps(event)])


urlpatterns = [
    path("customers", require_POST(create_customer)),
    path("customers/<slug:name>", require_GET(show_customer)),
    path("orders", require_POST(create_order)),
    path("order-events", require_POST(receivers.order_event)),
    path("payments", require_POST(receivers.payment)),
]
