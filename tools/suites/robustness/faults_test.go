package robustness

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"synod/suites/servers"
)

// serve waits until each of these nodes answers, and then lets the traffic run for a while. It counts revisions as well
// as time, so that a busy machine checks as much as an idle one.
func serve(t *testing.T, nodes []*servers.Node) {
	var revision int64
	for _, node := range nodes {
		revision = node.AwaitRevision(t, revision)
	}
	// The clients of the traffic wait about a second before they connect again.
	time.Sleep(1500 * time.Millisecond)
	nodes[0].AwaitRevision(t, revision+50)
}

func killOneNode(t *testing.T, nodes []*servers.Node) {
	leaderThenFollower(t, nodes, (*servers.Node).Kill, (*servers.Node).Start)
}

func stopOneNode(t *testing.T, nodes []*servers.Node) {
	leaderThenFollower(t, nodes, (*servers.Node).Stop, (*servers.Node).Continue)
}

func killAllNodes(t *testing.T, nodes []*servers.Node) {
	serve(t, nodes)
	for _, node := range nodes {
		node.Kill(t)
	}
	for _, node := range nodes {
		node.Start(t)
	}
	serve(t, nodes)
}

// leaderThenFollower takes one node at a time away. The other two go on without it, so it returns with old data.
func leaderThenFollower(t *testing.T, nodes []*servers.Node, takeAway, bringBack func(*servers.Node, *testing.T)) {
	serve(t, nodes)
	for _, leads := range []bool{true, false} {
		var index int
		require.Eventually(t, func() bool {
			index = slices.IndexFunc(nodes, func(node *servers.Node) bool { return node.Leads(t.Context()) == leads })
			return index >= 0
		}, servers.Patience, 20*time.Millisecond, "no node has the role that the fault needs")
		takeAway(nodes[index], t)
		serve(t, slices.Concat(nodes[:index], nodes[index+1:]))
		bringBack(nodes[index], t)
		serve(t, nodes)
	}
}
