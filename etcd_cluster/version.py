"""The version of this program."""

VERSION = "0.9.0"
