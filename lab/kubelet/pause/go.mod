module etcd-cluster/lab/kubelet/pause

go 1.26.0
