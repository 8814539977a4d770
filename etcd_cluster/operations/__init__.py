"""The former entry point of the CLI, which stacks have recorded."""
