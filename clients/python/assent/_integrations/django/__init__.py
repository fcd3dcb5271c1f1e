"""Scopes on Assent's Django backends."""
