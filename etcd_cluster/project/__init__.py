"""Sets up a Pulumi project (`init`) or an offline installation (`bundle`)."""
