# shellcheck shell=bash
# etcd and etcdctl would connect to members through a proxy that the login has set.

unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
