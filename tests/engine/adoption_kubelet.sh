#!/bin/bash
# Stands in for the kubelet: runs the command of each manifest in the slice of pods, for as long as that file is there.
# It starts no container, so the programs and their paths are those of the machine.
declare -A started
while sleep 0.5; do
  for pod in etcd kube-apiserver; do
    command=$(sed -n '/^  - command:/,/^    [a-z]/s/^    - //p' "/etc/kubernetes/manifests/$pod.yaml" 2>/dev/null)
    [[ "$command" != "${started[$pod]:-}" ]] || continue
    systemctl stop "pod-$pod" 2>/dev/null
    started[$pod]=$command
    [[ -n "$command" ]] || continue
    mapfile -t words <<<"$command"
    systemd-run --collect --unit "pod-$pod" --slice kubepods -p Restart=always -p TimeoutStopSec=5 "/srv/shared/bin/${words[0]}" "${words[@]:1}"
  done
done
