"""The version of this program."""

VERSION = "0.7.0"
