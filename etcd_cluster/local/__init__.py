"""Processes, downloads and terminal output on the operator's machine."""
