"""Updates the files of clients on their hosts, then reloads and checks the clients."""
