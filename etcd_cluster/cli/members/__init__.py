"""The commands that Pulumi runs for a single member, such as `join` and `leave`."""
