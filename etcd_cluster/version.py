"""The version of this program."""

VERSION = "0.8.0"
