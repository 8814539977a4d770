"""Finds the clients that a CA rotation would lock out."""
