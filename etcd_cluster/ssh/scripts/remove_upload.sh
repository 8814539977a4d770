# shellcheck shell=bash
# Deletes the incomplete upload UPLOAD, and prints the free space after that.
source "$LIBRARY/login.sh"

home=$(login_home)
rm -f "$home/$UPLOAD"
print_free_space upload "$home"
