# shellcheck shell=bash
# The metrics of the member on this host.

read_metrics() { # PORT: prints nothing if the member does not answer
  # shellcheck disable=SC2016  # for the inner shell
  timeout 5 bash -c 'exec 8<>"/dev/tcp/127.0.0.1/$1" && printf "GET /metrics HTTP/1.0\r\n\r\n" >&8 && cat <&8' \
    _ "$1" 2>/dev/null || true
}
