# shellcheck shell=bash
# Timers have no Python that could parse for them, and a host may have no jq.

json_field() { # NAME < JSON: prints the last number or text with this name in each line
  sed -nE "s/.*\"$1\": ?(\"([^\"]*)\"|([-0-9]+)).*/\2\3/p"
}
