"""Ordinary Django models. Amounts are in cents."""
from django.db import models


class Customer(models.Model):  # type: ignore[misc]
    name = models.CharField(primary_key=True, max_length=64)
    balance = models.PositiveBigIntegerField()


class Order(models.Model):  # type: ignore[misc]
    key = models.SlugField(unique=True, max_length=64)
    customer = models.ForeignKey(Customer, on_delete=models.PROTECT)
    total = models.PositiveBigIntegerField(default=0)


class Line(models.Model):  # type: ignore[misc]
    order = models.ForeignKey(Order, on_delete=models.CASCADE, related_name="lines")
    sku = models.SlugField(max_length=64)
    quantity = models.PositiveIntegerField()
    reservation = models.BigIntegerField(null=True)  # None if the product does not exist.


class Payment(models.Model):  # type: ignore[misc]
    id = models.UUIDField(primary_key=True)  # The id of its try.
    order_key = models.SlugField(max_length=64)
    amount = models.PositiveBigIntegerField()
    state = models.CharField(max_length=16, default="reserved")  # Later paid or cancelled.


class Shipment(models.Model):  # type: ignore[misc]
    order_key = models.SlugField(max_length=64)
    reservation = models.BigIntegerField()
