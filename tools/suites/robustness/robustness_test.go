// Runs the traffic of etcd's robustness tests against three nodes that are killed and stopped, and judges the history
// with etcd's model.
package robustness

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	"synod/suites/servers"
)

func init() {
	// With the default of 200 ms, most calls fail on a busy machine. The model must try both outcomes of each.
	traffic.RequestTimeout = time.Second
}

func TestEtcdTraffic(t *testing.T) {
	testTraffic(t, etcdTraffic{traffic.EtcdPutDeleteLease})
}

func TestKubernetesTraffic(t *testing.T) {
	testTraffic(t, traffic.Kubernetes)
}

// etcdTraffic continues to compact after a node has reported an old revision, as a node may that has just returned.
// etcd's loop draws a revision between its last compaction and the reported one, and panics if there is none.
type etcdTraffic struct{ traffic.Traffic }

func (e etcdTraffic) RunCompactLoop(ctx context.Context, c *client.RecordingClient, loop traffic.RunCompactLoopParam) {
	defer func() {
		if reason := recover(); reason == "invalid argument to Int63n" {
			e.RunCompactLoop(ctx, c, loop)
		} else if reason != nil {
			panic(reason)
		}
	}()
	e.Traffic.RunCompactLoop(ctx, c, loop)
}

func testTraffic(t *testing.T, kind traffic.Traffic) {
	load := traffic.KeyValueMedium
	// A busy machine is no fault. `judge` makes sure that there was something to check.
	load.MinimalQPS = 0
	profile := traffic.Profile{KeyValue: &load, Watch: &traffic.WatchDefault}
	compacting := profile
	compacting.Compaction = &traffic.CompactionDefault

	t.Run("KillOneNode", func(t *testing.T) { judge(t, kind, record(t, kind, compacting, killOneNode)) })
	t.Run("StopOneNode", func(t *testing.T) { judge(t, kind, record(t, kind, compacting, stopOneNode)) })
	// This fault breaks all watches at once. A compaction could remove events that `persistedRequests` needs, before any
	// watch has returned.
	t.Run("KillAllNodes", func(t *testing.T) { judge(t, kind, record(t, kind, profile, killAllNodes)) })
}

// record runs the traffic on a new cluster until the faults are over, and returns what each client has seen.
func record(t *testing.T, kind traffic.Traffic, profile traffic.Profile, faults func(*testing.T, []*servers.Node)) []report.ClientReport {
	nodes := servers.Cluster(t)
	cluster := &e2e.EtcdProcessCluster{}
	for _, node := range nodes {
		cluster.Procs = append(cluster.Procs, member{endpoint: node.Endpoint})
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 3*servers.Patience)
	defer cancel()

	began, ids := time.Now(), identity.NewIDProvider()
	callers, watchers := client.NewSet(ids, began), client.NewSet(ids, began)
	faultsOver, lastRevision := make(chan report.FailpointInjection, 1), make(chan int64, 1)
	running.Go(func() {
		defer close(lastRevision)
		seen := traffic.SimulateTraffic(ctx, t, zap.NewNop(), cluster, profile, kind, faultsOver, callers)
		lastRevision <- report.OperationsMaxRevision(seen)
	})
	running.Go(func() {
		assert.NoError(t, client.CollectClusterWatchEvents(ctx, client.CollectClusterWatchEventsParam{
			Lg: zap.NewNop(), Endpoints: cluster.EndpointsGRPC(), MaxRevisionChan: lastRevision, ClientSet: watchers,
		}))
	})
	faults(t, nodes)
	faultsOver <- report.FailpointInjection{End: time.Since(began)}
	running.Wait()

	assert.NoError(t, client.CheckEndOfTestHashKV(ctx, cluster))
	return slices.Concat(callers.Reports(), watchers.Reports())
}

// member shows a node to etcd's test code, which asks only for its address.
type member struct {
	e2e.EtcdProcess
	endpoint string
}

func (m member) EndpointsGRPC() []string {
	return []string{m.endpoint}
}

func judge(t *testing.T, kind traffic.Traffic, reports []report.ClientReport) {
	log := zaptest.NewLogger(t, zaptest.Level(zap.WarnLevel))
	unique := kind.ExpectUniqueRevision()
	saved, err := report.NewTestReport(log, servers.Folder(t), nil, &report.TrafficDetail{ExpectUniqueRevision: unique})
	require.NoError(t, err)
	saved.SetClientReports(reports)
	defer func() { assert.NoError(t, saved.Finalize(t.Failed(), false)) }()

	persisted, err := persistedRequests(reports)
	require.NoError(t, err)
	result := validate.ValidateAndReturnVisualize(log, validate.Config{ExpectRevisionUnique: unique}, reports, persisted, 2*servers.Patience)
	require.NoError(t, result.Error())
	// A check that was skipped gives no error.
	require.Equal(t, validate.Success, result.Watch.Status, "the check of watches")
	require.Equal(t, validate.Success, result.Serializable.Status, "the check of serializable reads")

	var answered, failed, pastReads, events int
	for _, each := range reports {
		events += each.WatchEventCount()
		for _, operation := range each.KeyValue {
			if responseOf(operation).Error != "" {
				failed++
				continue
			}
			answered++
			if request := requestOf(operation); request.Type == model.Range && request.Range.Revision != 0 {
				pastReads++
			}
		}
	}
	t.Logf("checked: %d answers, of which %d serializable reads; %d failed calls; %d events", answered, pastReads, failed, events)
	require.NotZero(t, pastReads, "serializable reads")
	require.NotZero(t, events, "events")
}
