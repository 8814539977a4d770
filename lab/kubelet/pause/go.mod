module etcd-cluster/lab/kubelet/pause

go 1.27.0
