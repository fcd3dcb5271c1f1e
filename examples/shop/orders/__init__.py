"""The order service: a Django project with one application."""
