"""The resources for the machines of members, which are VMs or existing hosts."""
