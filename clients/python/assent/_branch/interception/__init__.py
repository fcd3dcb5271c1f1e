"""Wraps the methods of drivers and pools, for the connections that an application passes in."""
