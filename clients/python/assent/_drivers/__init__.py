"""Adapters for the application's own connections. No driver is imported."""
