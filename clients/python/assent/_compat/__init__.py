"""The compatibility layer: the integrations that scopes have superseded, and their patches of
Django and SQLAlchemy. Released programs depend on their behavior, which differs from that of
scopes. This layer receives fixes, and no features."""
