"""Transactions, joins and locks, written once for threads and asyncio (see _transport/io.py)."""
