"""Transactions on Django's own backends."""
