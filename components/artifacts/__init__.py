"""Downloads and verifies releases and images on the machine that runs Pulumi."""
