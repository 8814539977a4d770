"""The library of shell functions that scripts on hosts use."""
