"""Options, parameters and results."""
