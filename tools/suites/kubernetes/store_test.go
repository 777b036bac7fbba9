package kubernetes

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	etcdkubernetes "go.etcd.io/etcd/client/v3/kubernetes"
	"k8s.io/apimachinery/pkg/api/apitesting"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apiserver/pkg/apis/example"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/cacher"
	"k8s.io/apiserver/pkg/storage/etcd3"
	"k8s.io/apiserver/pkg/storage/feature"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/utils/clock"

	"synod/suites/servers"
)

// The cases expect these two prefixes.
const (
	keyPrefix   = "/pods/"
	valuePrefix = "test!"
)

var pods = schema.GroupResource{Resource: "pods"}

func newPod() runtime.Object     { return &example.Pod{} }
func newPodList() runtime.Object { return &example.PodList{} }

// store is the storage layer of Kubernetes' API server on a new server, with the hooks that the cases ask for.
type store struct {
	storage.Interface
	*transformer
	codec  *codec
	client *etcdkubernetes.Client
	reads  *storagetesting.KVRecorder
	lists  *storagetesting.KubernetesRecorder
	// The API server compacts only if it knows how many compactions there have been.
	compactions int64
}

func newStore(t *testing.T) *store {
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, metav1.SchemeGroupVersion)
	require.NoError(t, errors.Join(example.AddToScheme(scheme), examplev1.AddToScheme(scheme)))
	s := &store{
		transformer: newTransformer(),
		codec:       &codec{Codec: apitesting.TestCodec(serializer.NewCodecFactory(scheme), examplev1.SchemeGroupVersion)},
		client:      &etcdkubernetes.Client{Client: servers.Connect(t, servers.Single(t).Endpoint)},
	}
	s.lists = storagetesting.NewKubernetesRecorder(s.client)
	s.reads = storagetesting.NewKVRecorder(s.client.KV, s.lists)
	s.client.Kubernetes, s.client.KV = s.lists, s.reads

	// Kubernetes remembers in a global variable what its server supports.
	feature.DefaultFeatureSupportChecker = feature.NewDefaultFeatureSupportChecker()
	compactor := etcd3.NewCompactor(s.client.Client, 0, clock.RealClock{}, nil)
	t.Cleanup(compactor.Stop)
	// The cases wait for keys to expire, and reusing a lease prolongs that.
	leases := etcd3.NewDefaultLeaseManagerConfig()
	leases.ReuseDurationSeconds = 1
	versioner := storage.APIObjectVersioner{}
	layer, err := etcd3.New(s.client, compactor, s.codec, newPod, newPodList, "", keyPrefix, pods, s.transformer, leases,
		etcd3.NewDefaultDecoder(s.codec, versioner), versioner)
	require.NoError(t, err)
	t.Cleanup(layer.Close)
	s.Interface = layer
	return s
}

// cached puts the API server's watch cache in front of the store.
func (s *store) cached(t *testing.T) storage.Interface {
	cache, err := cacher.NewCacherFromConfig(cacher.Config{
		Storage:             s,
		Versioner:           s.Versioner(),
		GroupResource:       pods,
		EventsHistoryWindow: cacher.DefaultEventFreshDuration,
		ResourcePrefix:      keyPrefix,
		KeyFunc:             func(pod runtime.Object) (string, error) { return storage.NamespaceKeyFunc(keyPrefix, pod) },
		GetAttrsFunc:        storage.DefaultNamespaceScopedAttr,
		NewFunc:             newPod,
		NewListFunc:         newPodList,
		Codec:               s.codec,
	})
	require.NoError(t, err)
	t.Cleanup(cache.Stop)
	require.NoError(t, cache.Wait(t.Context()))
	front := cacher.NewCacheDelegator(cache, s)
	t.Cleanup(front.Stop)
	return front
}

// addRevision writes a key that is no pod.
func (s *store) addRevision(ctx context.Context, t *testing.T) int64 {
	written, err := s.client.KV.Put(ctx, "unrelated", "")
	require.NoError(t, err)
	return written.Header.Revision
}

// compact compacts as the API server does, and waits until the store has noticed it.
func (s *store) compact(ctx context.Context, t *testing.T, resourceVersion string) {
	revision, err := strconv.ParseInt(resourceVersion, 10, 64)
	require.NoError(t, err)
	s.compactions, _, _, err = etcd3.Compact(ctx, s.client.Client, s.compactions, revision)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return s.CompactRevision() == revision }, servers.Patience, 10*time.Millisecond)
}

// checkStored checks that the server holds a pod under the key, without the fields that Kubernetes derives.
func (s *store) checkStored(ctx context.Context, t *testing.T, key string) {
	found, err := s.client.KV.Get(ctx, key)
	require.NoError(t, err)
	require.Len(t, found.Kvs, 1)
	var pod example.Pod
	require.NoError(t, runtime.DecodeInto(s.codec, found.Kvs[0].Value[len(valuePrefix):], &pod))
	require.Empty(t, pod.ResourceVersion+pod.SelfLink)
}

// checkReads checks that a list has read no more objects and pages than it needed. Each page is twice as long as the
// one before.
func (s *store) checkReads(t *testing.T, firstPage, objects uint64) {
	require.Equal(t, objects, s.prefixed.GetReadsAndReset(), "objects")
	pages := 1
	if firstPage > 0 {
		for covered := uint64(1); covered < objects; pages++ {
			covered += firstPage << pages
		}
	}
	require.EqualValues(t, pages, s.reads.GetReadsAndReset()+s.reads.GetStreamReadsAndReset(), "pages")
}

// keys lists the keys of all pods.
func (s *store) keys(ctx context.Context) (keys []string, err error) {
	found, err := s.client.KV.Get(ctx, keyPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	if err != nil {
		return nil, err
	}
	for _, each := range found.Kvs {
		keys = append(keys, string(each.Key))
	}
	return keys, nil
}
