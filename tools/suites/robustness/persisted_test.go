package robustness

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// persistedRequests returns the requests that changed the store, in their order. The model checks watches and
// serializable reads only if it gets them. etcd's own tests take them from etcd's log; here they are rebuilt from what
// the clients saw, so nothing that a server says about its log is trusted.
func persistedRequests(reports []report.ClientReport) (persisted []model.EtcdRequest, err error) {
	var all, unanswered []porcupine.Operation
	var compactions []model.EtcdRequest
	answered := map[int64][]porcupine.Operation{}
	for _, each := range reports {
		all = append(all, each.KeyValue...)
	}
	state := model.DeterministicModel(model.ModelKeys(all)).Init().(model.EtcdState)

	for _, operation := range all {
		switch request, response := requestOf(operation), responseOf(operation); {
		case request.IsRead():
		case request.Type == model.LeaseGrant:
			// No lease expires in a run, so all of them can exist from the start.
			persisted = append(persisted, request)
			state, _ = state.Step(request)
		case request.Type == model.Compact:
			// The model assumes that a compaction without an answer had no effect, unless it is in the list. If it is,
			// the model tries both cases.
			if response.Error != "" {
				compactions = append(compactions, request)
			}
		case response.Error != "":
			unanswered = append(unanswered, operation)
		default:
			answered[response.Revision] = append(answered[response.Revision], operation)
		}
	}

	watched := watchedRevisions(reports)
	last := report.OperationsMaxRevision(reports)
	for revision := range watched {
		last = max(last, revision)
	}
	for revision := int64(2); revision <= last; revision++ {
		var request model.EtcdRequest
		if index := slices.IndexFunc(answered[revision], answersAsModel(state)); index >= 0 {
			request = requestOf(answered[revision][index])
		} else if index := slices.IndexFunc(answered[revision], yields(state, watched[revision])); index >= 0 {
			request = requestOf(answered[revision][index])
		} else if index := slices.IndexFunc(unanswered, yields(state, watched[revision])); index >= 0 {
			request = requestOf(unanswered[index])
			unanswered = slices.Delete(unanswered, index, index+1)
		} else {
			return nil, fmt.Errorf("no request explains revision %d, in which watches saw %v", revision, watched[revision].changes)
		}
		persisted = append(persisted, request)
		state, _ = state.Step(request)
	}
	return append(persisted, compactions...), nil
}

// answersAsModel accepts a transaction that makes the next revision, and whose answer is the model's. The answer to the
// revocation of a lease does not tell whether it has changed anything.
func answersAsModel(state model.EtcdState) func(porcupine.Operation) bool {
	return func(operation porcupine.Operation) bool {
		next, expected := state.Step(requestOf(operation))
		return requestOf(operation).Type == model.Txn && next.Revision > state.Revision &&
			model.Match(expected, responseOf(operation))
	}
}

// yields accepts a request that makes exactly the changes of the next revision, and was sent before a watch saw them.
func yields(state model.EtcdState, seen watchedRevision) func(porcupine.Operation) bool {
	return func(operation porcupine.Operation) bool {
		if time.Duration(operation.Call) >= seen.firstAt {
			return false
		}
		next, _ := state.Step(requestOf(operation))
		return maps.Equal(changesBetween(state, next), seen.changes)
	}
}

// changes has the new value of each changed key. A deleted key has the empty value, which no traffic writes.
type changes map[string]model.ValueOrHash

func changesBetween(before, after model.EtcdState) changes {
	found := changes{}
	for index, key := range after.Keys {
		if value := after.KeyValues[index]; value == nil && before.KeyValues[index] != nil {
			found[key] = model.ValueOrHash{}
		} else if value != nil && value.ModRevision > before.Revision {
			found[key] = value.Value
		}
	}
	return found
}

type watchedRevision struct {
	changes changes
	firstAt time.Duration
}

// watchedRevisions joins the events of all watches. The model later compares each watch with the result.
func watchedRevisions(reports []report.ClientReport) map[int64]watchedRevision {
	watched := map[int64]watchedRevision{}
	for _, each := range reports {
		for _, watch := range each.Watch {
			for _, response := range watch.Responses {
				for _, event := range response.Events {
					seen, known := watched[event.Revision]
					if !known {
						seen = watchedRevision{changes{}, response.Time}
					}
					seen.changes[event.Key] = event.Value
					seen.firstAt = min(seen.firstAt, response.Time)
					watched[event.Revision] = seen
				}
			}
		}
	}
	return watched
}

func requestOf(operation porcupine.Operation) model.EtcdRequest {
	return operation.Input.(model.EtcdRequest)
}

func responseOf(operation porcupine.Operation) model.MaybeEtcdResponse {
	return operation.Output.(model.MaybeEtcdResponse)
}
