// Package servers starts the server that the suites test: Synod, or etcd as the control. The runner, ../run.ts, names
// the program in the environment variable SUITES_SYNOD or SUITES_ETCD.
package servers

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Single starts an empty store that need not survive a restart, and waits until it serves.
func Single(t *testing.T) *Node {
	folder, addresses := Folder(t), freeAddresses(t, 2)
	endpoint := addresses[0]
	var command []string
	if isControl() {
		command = append(etcdMember(folder, 0, endpoint, addresses[1:]), "--unsafe-no-fsync")
	} else {
		command = synod(t, "up", "--volatile", "--placement", "cluster", "--etcd", endpoint)
	}
	node := newNode(t, folder, nameOf(0), endpoint, command)
	node.AwaitRevision(t, 1)
	return node
}

// Cluster starts three durable nodes with an empty store, and waits until each of them serves.
func Cluster(t *testing.T) (nodes []*Node) {
	folder, addresses := Folder(t), freeAddresses(t, 6)
	endpoints, peers := addresses[:3], addresses[3:]
	if !isControl() {
		initSynod(t, folder, peers)
	}
	for index, endpoint := range endpoints {
		var command []string
		if isControl() {
			command = etcdMember(folder, index, endpoint, peers)
		} else {
			command = synod(t, "node", "--config", filepath.Join(folder, "nodes", nameOf(index), "node.yaml"),
				"--listen", peers[index], "--observe", "127.0.0.1:0", "--etcd", endpoint, "--etcd-tls", "plain")
		}
		nodes = append(nodes, newNode(t, folder, nameOf(index), endpoint, command))
	}
	for _, node := range nodes {
		node.AwaitRevision(t, 1)
	}
	return nodes
}

// Folder returns a new folder for logs and data. It remains only if the test fails.
func Folder(t *testing.T) string {
	folder, err := os.MkdirTemp("", "case-")
	require.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("see the files in %s", folder)
		} else {
			require.NoError(t, os.RemoveAll(folder))
		}
	})
	return folder
}

func isControl() bool {
	return os.Getenv("SUITES_ETCD") != ""
}

func nameOf(index int) string {
	return fmt.Sprintf("node%d", index+1)
}

func synod(t *testing.T, words ...string) []string {
	program := os.Getenv("SUITES_SYNOD")
	require.NotEmpty(t, program, "no server is named: start the suites with `npm run test:suites`")
	return append([]string{"node", program}, words...)
}

func initSynod(t *testing.T, folder string, peers []string) {
	command := synod(t, "init", "--dir", filepath.Join(folder, "nodes"))
	for index, peer := range peers {
		command = append(command, "--host", fmt.Sprintf("%d=%s", index+1, peer))
	}
	output, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	require.NoError(t, err, string(output))
}

func etcdMember(folder string, index int, endpoint string, peers []string) []string {
	var members []string
	for other, peer := range peers {
		members = append(members, nameOf(other)+"=http://"+peer)
	}
	return []string{
		os.Getenv("SUITES_ETCD"),
		"--name", nameOf(index),
		"--data-dir", filepath.Join(folder, nameOf(index)),
		"--listen-client-urls", "http://" + endpoint,
		"--advertise-client-urls", "http://" + endpoint,
		"--listen-peer-urls", "http://" + peers[index],
		"--initial-advertise-peer-urls", "http://" + peers[index],
		"--initial-cluster", strings.Join(members, ","),
		// Synod's interval, which kubeadm also sets for etcd.
		"--watch-progress-notify-interval", "5s",
	}
}
