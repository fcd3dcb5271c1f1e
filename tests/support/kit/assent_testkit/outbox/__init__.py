"""A cluster with an outbox, and the receivers of its messages."""
