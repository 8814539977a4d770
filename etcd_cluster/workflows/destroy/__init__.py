"""The checks and the last backup that come before `pulumi destroy` deletes anything."""
