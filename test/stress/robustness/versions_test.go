// SPDX-License-Identifier: Apache-2.0

package robustness

import (
	"testing"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/options"
)

// TestVersions runs our server together with etcd's last release, and downgrades clusters to it.
func TestVersions(t *testing.T) {
	testRunner.BeforeTest(t)
	for _, m := range []struct {
		name    string
		version e2e.ClusterVersion
		leader  int
	}{
		{"OneOfLastRelease", e2e.MinorityLastVersion, 0},
		{"OneOfLastReleaseLeads", e2e.MinorityLastVersion, 2},
		{"TwoOfLastReleaseLead", e2e.QuorumLastVersion, 0},
		{"TwoOfLastRelease", e2e.QuorumLastVersion, 2},
	} {
		for _, p := range []place{
			{"Kill", failpoint.KillFailpoint},
			{"BlackholePeerNetwork", failpoint.BlackholePeerNetwork},
		} {
			t.Run(m.name+p.name, func(t *testing.T) {
				withReleases(t, p, options.WithVersion(m.version), options.WithInitialLeaderIndex(m.leader))
			})
		}
	}
	for _, p := range []place{
		{"Downgrade", failpoint.MemberDowngrade},
		{"DowngradeUpgrade", failpoint.MemberDowngradeUpgrade},
	} {
		t.Run(p.name, func(t *testing.T) { withReleases(t, p) })
	}
}

func withReleases(t *testing.T, p place, more ...e2e.EPClusterOption) {
	all := append([]e2e.EPClusterOption{
		// Releases of etcd have no failpoints.
		e2e.WithGoFailEnabled(false),
		// The suite downgrades no cluster in which whole states are sent.
		e2e.WithSnapshotCatchUpEntries(etcdserver.DefaultSnapshotCatchUpEntries),
	}, threeMembers(p)...)
	withFailpoint(t, p, append(all, more...)...)
}
