"""Database backends. To combine Assent with another backend for PostgreSQL or MySQL, such as
PostGIS, put ScopeMixin first among the bases of your own DatabaseWrapper."""
from ..._integrations.django.backend import ScopeMixin

__all__ = ["ScopeMixin"]
