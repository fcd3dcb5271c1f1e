"""Private database servers, their replicas and their backups."""
