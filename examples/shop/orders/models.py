"""Ordinary Django models. Amounts are in cents."""
from django.db import models


class Customer(models.Model):  # type: ignore[misc]
    name = models.CharField(primary_key=True, max_length=64)
    balance = models.PositiveBigIntegerField()


class Order(models.Model):  # type: ignore[misc]
    key = models.SlugField(unique=True, max_length=64)
    customer = models.ForeignKey(Customer, on_delete=models.PROTECT)
    sku = models.SlugField(max_length=64)
    quantity = models.PositiveIntegerField()
    # From the stock service. Every committed order has both.
    reservation = models.BigIntegerField(null=True)
    total = models.PositiveBigIntegerField(null=True)
