// Runs h2spec, a conformance suite for HTTP/2 and HPACK, in its strict mode.
package h2spec

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/summerwind/h2spec/config"
	"github.com/summerwind/h2spec/generic"
	"github.com/summerwind/h2spec/hpack"
	"github.com/summerwind/h2spec/http2"
	"github.com/summerwind/h2spec/spec"

	"synod/suites/servers"
)

func TestH2spec(t *testing.T) {
	address := netip.MustParseAddrPort(servers.Single(t).Endpoint)
	target := &config.Config{
		Host: address.Addr().String(),
		Port: int(address.Port()),
		// A route that reads its request. An earlier answer would end a stream before its wrong frames arrive.
		Path:         "/v3/maintenance/status",
		Timeout:      5 * time.Second,
		MaxHeaderLen: 4000,
		Strict:       true,
	}
	for _, group := range []*spec.TestGroup{generic.Spec(), http2.Spec(), hpack.Spec()} {
		runGroup(t, target, group)
	}
}

func runGroup(t *testing.T, target *config.Config, group *spec.TestGroup) {
	for index, each := range slices.Concat(group.Tests, group.StrictTests) {
		t.Run(fmt.Sprintf("%s-%s-%d", group.Key, group.Section, index+1), func(t *testing.T) {
			connection, err := spec.Dial(target)
			require.NoError(t, err)
			defer connection.Close()
			require.NoError(t, each.Run(target, connection), each.Desc)
		})
	}
	for _, inner := range group.Groups {
		runGroup(t, target, inner)
	}
}
