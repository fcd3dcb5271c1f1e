"""Branches, and the guards of their connections."""
