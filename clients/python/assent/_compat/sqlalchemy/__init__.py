"""Registered engines, and Sessions and Connections that are passed to a transaction."""
