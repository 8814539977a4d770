package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// A client tries again soon, so a gap shows how long the cluster was unavailable, not how long the client paused.
var reconnect = grpc.ConnectParams{
	Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.5, Jitter: 0.1, MaxDelay: 200 * time.Millisecond},
	MinConnectTimeout: 2 * time.Second,
}

// credentials reads ca.crt, client.crt and client.key, as the program keeps them for its clients.
func credentials(folder string) (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(folder, "client.crt"), filepath.Join(folder, "client.key"))
	if err != nil {
		return nil, err
	}
	authorities, err := os.ReadFile(filepath.Join(folder, "ca.crt"))
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM(authorities) {
		return nil, fmt.Errorf("%s/ca.crt holds no certificate", folder)
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: trusted, MinVersion: tls.VersionTLS12}, nil
}

func connect(secrets *tls.Config, bounds Bounds, endpoints ...string) (*clientv3.Client, error) {
	config := clientv3.Config{
		Endpoints:            endpoints,
		TLS:                  secrets,
		DialKeepAliveTime:    6 * time.Second, // etcd hangs up on clients that ask more often than every five
		DialKeepAliveTimeout: 2 * time.Second,
		DialOptions:          []grpc.DialOption{grpc.WithConnectParams(reconnect)},
		Logger:               zap.NewNop(),
	}
	if bounds.Kubernetes { // as in storagebackend/factory/etcd3.go of an API server
		config.DialTimeout, config.DialKeepAliveTime, config.DialKeepAliveTimeout = 20*time.Second, 30*time.Second, 10*time.Second
		config.DialOptions = nil
	}
	return clientv3.New(config)
}
