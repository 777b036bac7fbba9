package kubernetes

import (
	"context"
	"errors"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apiserver/pkg/storage/etcd3"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
	"k8s.io/apiserver/pkg/storage/value"
)

var errDamaged = errors.New("bits flipped")

// transformer stands where the API server encrypts values. Cases replace it while the store runs, so that stored values
// seem stale or damaged.
type transformer struct {
	prefixed *storagetesting.PrefixTransformer
	current  atomic.Pointer[value.Transformer]
	damaged  atomic.Bool
}

func newTransformer() *transformer {
	t := &transformer{prefixed: storagetesting.NewPrefixTransformer([]byte(valuePrefix), false)}
	t.replace(t.prefixed)
	return t
}

func (t *transformer) replace(next value.Transformer) (undo func()) {
	previous := t.current.Swap(&next)
	return func() { t.current.Store(previous) }
}

func (t *transformer) UpdateTransformer(modify storagetesting.TransformerModifier) (undo func()) {
	return t.replace(modify(*t.current.Load()))
}

func (t *transformer) UpdatePrefixTransformer(modify storagetesting.PrefixTransformerModifier) (undo func()) {
	return t.replace(modify(new(*t.prefixed)))
}

func (t *transformer) TransformToStorage(ctx context.Context, data []byte, key value.Context) ([]byte, error) {
	return (*t.current.Load()).TransformToStorage(ctx, data, key)
}

func (t *transformer) TransformFromStorage(ctx context.Context, data []byte, key value.Context) ([]byte, bool, error) {
	if t.damaged.Load() {
		return nil, false, errDamaged
	}
	return (*t.current.Load()).TransformFromStorage(ctx, data, key)
}

// codec decodes nothing while it is marked as damaged.
type codec struct {
	runtime.Codec
	damaged atomic.Bool
}

func (c *codec) Decode(data []byte, kind *schema.GroupVersionKind, into runtime.Object) (runtime.Object, *schema.GroupVersionKind, error) {
	if c.damaged.Load() {
		return nil, nil, errDamaged
	}
	return c.Codec.Decode(data, kind, into)
}

// corruptObjectError returns Kubernetes' error for a damaged value. Its type is private, so a failing read produces it.
func corruptObjectError(ctx context.Context) error {
	failing := newTransformer()
	failing.damaged.Store(true)
	_, _, err := etcd3.WithCorruptObjErrorHandlingTransformer(failing).TransformFromStorage(ctx, nil, nil)
	return err
}
