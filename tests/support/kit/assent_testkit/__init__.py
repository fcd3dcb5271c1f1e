"""Clusters, databases, replicas and relays for the script suites. See CONTRIBUTING.md."""
