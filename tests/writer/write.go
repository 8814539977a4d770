package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	patience           = 2 * time.Second  // for one write; longer than an election
	kubernetesPatience = 15 * time.Second // longer than etcd lets any request wait
	// Writes of a client that may be under way. While leadership moves, etcd can drop a proposal without
	// an error. That write then waits until its time limit, and must not delay other writes.
	together = 4
)

// Bounds keep a run that nobody ends from filling a cluster.
type Bounds struct {
	Rate  int // writes a second and client
	Count int // writes a client
	// Clients connect and wait as an API server does, and have as many writes under way as they need.
	Kubernetes bool
}

func (b Bounds) patience() time.Duration {
	if b.Kubernetes {
		return kubernetesPatience
	}
	return patience
}

func (b Bounds) together() int {
	if b.Kubernetes {
		return b.Rate * int(kubernetesPatience/time.Second)
	}
	return together
}

// write puts a value at each tick until the context ends; true when it did so as often as it may.
func write(ctx context.Context, client *clientv3.Client, name, prefix string, bounds Bounds, began time.Time) (Client, bool) {
	done := Client{Name: name}
	tick := time.NewTicker(time.Second / time.Duration(bounds.Rate))
	defer tick.Stop()
	underWay := make(chan struct{}, bounds.together())
	var all sync.WaitGroup
	var mutex sync.Mutex
	number := 0
	for ; number < bounds.Count && ticked(ctx, tick.C); number++ {
		key := fmt.Sprintf("%s%s/%06d", prefix, name, number)
		underWay <- struct{}{}
		all.Go(func() {
			written := put(client, key, began, bounds.patience())
			mutex.Lock()
			defer mutex.Unlock()
			done.Writes = append(done.Writes, written)
			<-underWay
		})
	}
	all.Wait()
	return done, number == bounds.Count
}

// ticked waits for the next tick; false when the context ends before.
func ticked(ctx context.Context, tick <-chan time.Time) bool {
	select {
	case <-ctx.Done():
		return false
	case <-tick:
		return ctx.Err() == nil // of two that are ready select takes any
	}
}

func put(client *clientv3.Client, key string, began time.Time, patience time.Duration) Write {
	attempt := Write{Key: key, Value: "value of " + key, Began: time.Since(began)}
	// Not the run's context: a write that is under way when the run ends still needs an outcome.
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	answer, err := client.Put(ctx, attempt.Key, attempt.Value)
	attempt.Ended = time.Since(began)
	attempt.Outcome = outcome(err)
	if err == nil {
		attempt.Revision = answer.Header.Revision
	} else {
		attempt.Fault = err.Error()
	}
	return attempt
}

// outcome is Failed only for errors that etcd reports before it proposes the write.
func outcome(err error) Outcome {
	if err == nil {
		return Acknowledged
	}
	if errors.Is(err, rpctypes.ErrTooManyRequests) {
		return Failed
	}
	var told rpctypes.EtcdError
	code := status.Code(err)
	if errors.As(err, &told) {
		code = told.Code()
	}
	switch code {
	case codes.InvalidArgument, codes.PermissionDenied, codes.Unauthenticated:
		return Failed
	}
	return Unknown
}
