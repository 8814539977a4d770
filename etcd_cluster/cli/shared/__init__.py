"""What all commands share: their declaration, argument parsing, input and tables."""
