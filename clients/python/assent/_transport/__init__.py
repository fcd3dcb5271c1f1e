"""Calls to coordinators and agents."""
