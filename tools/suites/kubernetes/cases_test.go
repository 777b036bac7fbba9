// Runs Kubernetes' tests of its storage layer: each case that k8s.io/apiserver/pkg/storage/testing exports, on a new
// server.
package kubernetes

import (
	"context"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/grpclog"
	"k8s.io/apiserver/pkg/features"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	"k8s.io/apiserver/pkg/storage/feature"
	suite "k8s.io/apiserver/pkg/storage/testing"
	utilfeature "k8s.io/apiserver/pkg/util/feature"
	gatetesting "k8s.io/component-base/featuregate/testing"
)

func init() {
	// Kubernetes makes gRPC log each attempt to reach a server that is still starting.
	grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, io.Discard))
}

// gates are the features of Kubernetes that a case turns on or off.
type gates = gatetesting.FeatureOverrides

func run(t *testing.T, name string, overrides gates, test func(*testing.T, *store)) {
	t.Run(name, func(t *testing.T) {
		gatetesting.SetFeatureGatesDuringTest(t, utilfeature.DefaultFeatureGate, overrides)
		test(t, newStore(t))
		// Kubernetes falls back to pages without a word if the server lacks RangeStream.
		require.True(t, feature.DefaultFeatureSupportChecker.Supports(storage.RangeStream))
	})
}

// plain adapts a case that needs only the store, as one of the interfaces that the store implements.
func plain[Store any](test func(context.Context, *testing.T, Store)) func(*testing.T, *store) {
	return func(t *testing.T, s *store) { test(t.Context(), t, any(s).(Store)) }
}

func TestObjects(t *testing.T) {
	run(t, "CreateWithTTL", nil, plain(suite.RunTestCreateWithTTL))
	run(t, "CreateWithKeyExist", nil, plain(suite.RunTestCreateWithKeyExist))
	run(t, "Get", nil, plain(suite.RunTestGet))
	run(t, "UnconditionalDelete", nil, plain(suite.RunTestUnconditionalDelete))
	run(t, "ConditionalDelete", nil, plain(suite.RunTestConditionalDelete))
	run(t, "DeleteWithSuggestion", nil, plain(suite.RunTestDeleteWithSuggestion))
	run(t, "DeleteWithSuggestionAndConflict", nil, plain(suite.RunTestDeleteWithSuggestionAndConflict))
	run(t, "DeleteWithConflict", nil, plain(suite.RunTestDeleteWithConflict))
	run(t, "DeleteWithSuggestionOfDeletedObject", nil, plain(suite.RunTestDeleteWithSuggestionOfDeletedObject))
	run(t, "ValidateDeletionWithSuggestion", nil, plain(suite.RunTestValidateDeletionWithSuggestion))
	run(t, "ValidateDeletionWithOnlySuggestionValid", nil, plain(suite.RunTestValidateDeletionWithOnlySuggestionValid))
	run(t, "PreconditionalDeleteWithSuggestion", nil, plain(suite.RunTestPreconditionalDeleteWithSuggestion))
	run(t, "PreconditionalDeleteWithOnlySuggestionPass", nil, plain(suite.RunTestPreconditionalDeleteWithOnlySuggestionPass))
	run(t, "GuaranteedUpdateWithTTL", nil, plain(suite.RunTestGuaranteedUpdateWithTTL))
	run(t, "GuaranteedUpdateWithConflict", nil, plain(suite.RunTestGuaranteedUpdateWithConflict))
	run(t, "GuaranteedUpdateWithSuggestionAndConflict", nil, plain(suite.RunTestGuaranteedUpdateWithSuggestionAndConflict))
	run(t, "KeySchema", nil, plain(suite.RunTestKeySchema))
	run(t, "GuaranteedUpdateChecksStoredData", nil, plain(suite.RunTestGuaranteedUpdateChecksStoredData))
	run(t, "TransformationFailure", nil, plain(suite.RunTestTransformationFailure))
	run(t, "Create", nil, func(t *testing.T, s *store) {
		suite.RunTestCreate(t.Context(), t, s, s.checkStored)
	})
	run(t, "GuaranteedUpdate", nil, func(t *testing.T, s *store) {
		suite.RunTestGuaranteedUpdate(t.Context(), t, s, s.checkStored)
	})
	run(t, "Stats", nil, func(t *testing.T, s *store) {
		suite.RunTestStats(t.Context(), t, s, s.codec, s.transformer, false)
	})
	run(t, "StatsWithSizes", nil, func(t *testing.T, s *store) {
		require.NoError(t, s.EnableResourceSizeEstimation(s.keys))
		suite.RunTestStats(t.Context(), t, s, s.codec, s.transformer, true)
	})
}

func TestLists(t *testing.T) {
	run(t, "GetListRecursivePrefix", nil, plain(suite.RunTestGetListRecursivePrefix))
	run(t, "ListPaging", nil, plain(suite.RunTestListPaging))
	run(t, "NamespaceScopedList", nil, plain(suite.RunTestNamespaceScopedList))
	run(t, "ListResourceVersionMatch", nil, plain(suite.RunTestListResourceVersionMatch))
	run(t, "GetListNonRecursive", nil, func(t *testing.T, s *store) {
		suite.RunTestGetListNonRecursive(t.Context(), t, s.addRevision, s)
	})
	run(t, "ListInconsistentContinuation", nil, func(t *testing.T, s *store) {
		suite.RunTestListInconsistentContinuation(t.Context(), t, s, s.compact)
	})
	run(t, "CompactRevision", nil, func(t *testing.T, s *store) {
		suite.RunTestCompactRevision(t.Context(), t, s, s.addRevision, s.compact)
	})
	// With this feature, the store reads the key of the last compaction, which would count as a page.
	onlyPages := gates{features.ListFromCacheSnapshot: false}
	run(t, "ListContinuation", onlyPages, func(t *testing.T, s *store) {
		suite.RunTestListContinuation(t.Context(), t, s, s.checkReads)
	})
	run(t, "ListContinuationWithFilter", onlyPages, func(t *testing.T, s *store) {
		suite.RunTestListContinuationWithFilter(t.Context(), t, s, s.checkReads)
	})
	run(t, "ListPaginationRareObject", onlyPages, func(t *testing.T, s *store) {
		suite.RunTestListPaginationRareObject(t.Context(), t, s, s.checkReads)
	})
}

func TestWatches(t *testing.T) {
	run(t, "Watch", nil, plain(suite.RunTestWatch))
	run(t, "DeleteTriggerWatch", nil, plain(suite.RunTestDeleteTriggerWatch))
	run(t, "WatchFromNonZero", nil, plain(suite.RunTestWatchFromNonZero))
	run(t, "DelayedWatchDelivery", nil, plain(suite.RunTestDelayedWatchDelivery))
	run(t, "WatchContextCancel", nil, plain(suite.RunTestWatchContextCancel))
	run(t, "WatcherTimeout", nil, plain(suite.RunTestWatcherTimeout))
	run(t, "WatchDeleteEventObjectHaveLatestRV", nil, plain(suite.RunTestWatchDeleteEventObjectHaveLatestRV))
	run(t, "WatchInitializationSignal", nil, plain(suite.RunTestWatchInitializationSignal))
	run(t, "ClusterScopedWatch", nil, plain(suite.RunTestClusterScopedWatch))
	run(t, "NamespaceScopedWatch", nil, plain(suite.RunTestNamespaceScopedWatch))
	run(t, "SendInitialEventsBackwardCompatibility", nil, plain(suite.RunSendInitialEventsBackwardCompatibility))
	run(t, "WatchError", nil, plain(suite.RunTestWatchError))
	run(t, "WatchErrorIsBlockingFurtherEvents", nil, plain(suite.RunWatchErrorIsBlockingFurtherEvents))
	run(t, "WatchFromZero", nil, func(t *testing.T, s *store) {
		suite.RunTestWatchFromZero(t.Context(), t, s, s.compact)
	})
	run(t, "ProgressNotify", nil, func(t *testing.T, s *store) {
		suite.RunOptionalTestProgressNotify(t.Context(), t, s, s.addRevision)
	})
	run(t, "WatchDispatchBookmarkEvents", nil, func(t *testing.T, s *store) {
		suite.RunTestWatchDispatchBookmarkEvents(t.Context(), t, s, false)
	})
	// Only the watch cache sends these bookmarks.
	run(t, "WatchBookmarksWithCorrectResourceVersion", nil, func(t *testing.T, s *store) {
		suite.RunTestOptionalWatchBookmarksWithCorrectResourceVersion(t.Context(), t, s.cached(t))
	})
}

func TestPages(t *testing.T) {
	testReading(t, false)
}

func TestRangeStream(t *testing.T) {
	testReading(t, true)
}

// testReading runs the cases in which Kubernetes reads either in pages or with etcd 3.7's RangeStream.
func testReading(t *testing.T, streams bool) {
	reading := gates{features.EtcdRangeStream: streams}
	run(t, "List", reading, func(t *testing.T, s *store) {
		suite.RunTestList(t.Context(), t, s, s.compact, false, s.lists)
		require.Equal(t, streams, s.reads.GetStreamReadsAndReset() > 0)
	})
	run(t, "ConsistentList", reading, func(t *testing.T, s *store) {
		suite.RunTestConsistentList(t.Context(), t, s, s.addRevision, false, true, false)
	})
	run(t, "WatchSemantics", reading, plain(suite.RunWatchSemantics))
	run(t, "WatchSemanticInitialEventsExtended", reading, plain(suite.RunWatchSemanticInitialEventsExtended))
	run(t, "WatchListMatchSingle", reading, plain(suite.RunWatchListMatchSingle))
}

func TestDamagedObjects(t *testing.T) {
	deletable := gates{features.AllowUnsafeMalformedObjectDeletion: true}
	run(t, "DeleteWithConflictAndMissingExpectedTransformOrDecodeError", deletable, func(t *testing.T, s *store) {
		suite.RunTestDeleteWithConflictAndMissingExpectedTransformOrDecodeError(t.Context(), t, s, s.codec.damaged.Store)
	})
	run(t, "DeleteExpectedTransformError", deletable, func(t *testing.T, s *store) {
		suite.RunTestDeleteExpectedTransformOrDecodeError(t.Context(), t, s, s.transformer.damaged.Store)
	})
	run(t, "DeleteExpectedDecodeError", deletable, func(t *testing.T, s *store) {
		suite.RunTestDeleteExpectedTransformOrDecodeError(t.Context(), t, s, s.codec.damaged.Store)
	})
	run(t, "DeleteWithSuggestionAndMissingExpectedTransformOrDecodeError", deletable, func(t *testing.T, s *store) {
		suite.RunTestDeleteWithSuggestionAndMissingExpectedTransformOrDecodeError(t.Context(), t, s)
	})
	run(t, "WatchWithUnsafeDelete", deletable, func(t *testing.T, s *store) {
		suite.RunTestWatchWithUnsafeDelete(t.Context(), t, s, corruptObjectError(t.Context()))
	})
	run(t, "GetListWithErrorAggregation", deletable, func(t *testing.T, s *store) {
		s.Interface = etcd3.NewStoreWithUnsafeCorruptObjectDeletion(s.Interface, pods)
		suite.RunTestGetListWithErrorAggregation(t.Context(), t, s, corruptObjectError(t.Context()))
	})
	run(t, "GetListWithoutErrorAggregation", gates{features.AllowUnsafeMalformedObjectDeletion: false}, func(t *testing.T, s *store) {
		suite.RunTestGetListWithoutErrorAggregation(t.Context(), t, s, corruptObjectError(t.Context()))
	})
}
