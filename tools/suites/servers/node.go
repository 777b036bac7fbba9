package servers

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// Patience limits each wait for a server. It is long, because a busy machine is no fault.
const Patience = 90 * time.Second

// Node is a server process that a test can kill, stop and start again.
type Node struct {
	// Endpoint is the HOST:PORT for clients of etcd.
	Endpoint string
	command  []string
	log      *os.File
	client   *clientv3.Client
	process  *exec.Cmd
}

// newNode starts the command, and kills it at the end of the test.
func newNode(t *testing.T, folder, name, endpoint string, command []string) *Node {
	log, err := os.Create(filepath.Join(folder, name+".log"))
	require.NoError(t, err)
	node := &Node{Endpoint: endpoint, command: command, log: log, client: Connect(t, endpoint)}
	node.Start(t)
	t.Cleanup(func() {
		if node.process != nil {
			node.Kill(t)
		}
		require.NoError(t, log.Close())
	})
	return node
}

// Start starts the process, without waiting until it serves.
func (n *Node) Start(t *testing.T) {
	process := exec.Command(n.command[0], n.command[1:]...)
	process.Stdout, process.Stderr = n.log, n.log
	// `synod up` ends when its input does.
	_, err := process.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, process.Start())
	n.process = process
}

// Kill ends the process with SIGKILL. The test fails if the process had already ended by itself.
func (n *Node) Kill(t *testing.T) {
	process := n.process
	n.process = nil
	require.NoError(t, process.Process.Kill())
	require.EqualError(t, process.Wait(), "signal: killed", "the server ended by itself: see %s", n.log.Name())
}

// Stop freezes the process with SIGSTOP.
func (n *Node) Stop(t *testing.T) {
	require.NoError(t, n.process.Process.Signal(syscall.SIGSTOP))
}

// Continue lets a stopped process go on.
func (n *Node) Continue(t *testing.T) {
	require.NoError(t, n.process.Process.Signal(syscall.SIGCONT))
}

// AwaitRevision waits until a linearizable read from the node shows at least this revision, and returns the one it shows.
func (n *Node) AwaitRevision(t *testing.T, wanted int64) (revision int64) {
	require.EventuallyWithT(t, func(attempt *assert.CollectT) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		read, err := n.client.Get(ctx, "any")
		require.NoError(attempt, err)
		revision = read.Header.Revision
		require.GreaterOrEqual(attempt, revision, wanted)
	}, Patience, 50*time.Millisecond, "the server does not reach revision %d: see %s", wanted, n.log.Name())
	return revision
}

// Leads tells whether the node reports itself as the leader.
func (n *Node) Leads(ctx context.Context) bool {
	status, err := n.client.Status(ctx, n.Endpoint)
	return err == nil && status.Leader == status.Header.MemberId
}

// Connect returns a client that is closed at the end of the test.
func Connect(t *testing.T, endpoint string) *clientv3.Client {
	// By default, gRPC waits a second or more before it dials again, which is longer than a server needs to start.
	redial := backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1, MaxDelay: 20 * time.Millisecond}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{endpoint},
		Logger:      zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{Backoff: redial, MinConnectTimeout: Patience})},
	})
	require.NoError(t, err)
	t.Cleanup(func() { client.Close() })
	return client
}

// freeAddresses returns different addresses on the loopback interface at which nothing listens. Their ports are below
// the range that the system chooses from. Otherwise another socket could get one before its server starts.
func freeAddresses(t *testing.T, count int) (addresses []string) {
	for len(addresses) < count {
		address := fmt.Sprintf("127.0.0.1:%d", 10_000+rand.IntN(22_000))
		err := reserve(t, address)
		if errors.Is(err, syscall.EADDRINUSE) {
			continue
		}
		require.NoError(t, err)
		addresses = append(addresses, address)
	}
	return addresses
}

// reserve holds the UDP port of the same number until the test ends, and checks that the TCP port is free. So a suite
// that runs at the same time does not choose the address while its server is down.
func reserve(t *testing.T, address string) error {
	reservation, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	t.Cleanup(func() { reservation.Close() })
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	return listener.Close()
}
