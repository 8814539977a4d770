"""Tests that share one running cluster. Each of them leaves it healthy."""
