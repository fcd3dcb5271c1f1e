"""Support for frameworks."""
