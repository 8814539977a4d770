# shellcheck shell=bash
# Deletes the incomplete upload UPLOAD, and prints the free space after that.
home=$(login_home)
rm -f "$home/$UPLOAD"
free_space upload "$home"
