// Pause keeps the namespaces of a pod until it gets SIGTERM.
package main

import (
	"flag"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	atOnce := flag.Bool("v", false, "end at once, as the Job of `kubeadm upgrade` expects")
	flag.Parse()
	if *atOnce {
		return
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	<-signals
}
