"""The checks and the backup that run before `pulumi destroy` deletes anything."""
