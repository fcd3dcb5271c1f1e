"""Scopes on the sessions of assent.sqlalchemy.session_class."""
