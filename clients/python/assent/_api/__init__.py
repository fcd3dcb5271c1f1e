"""Code shared by the blocking and asyncio APIs."""
