// SPDX-License-Identifier: Apache-2.0

// Package robustness is etcd's own; scripts add this file to it. It runs the suite's load and its checks
// with every failpoint in turn, where the suite itself leaves the choice to chance.
package robustness

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/scenarios"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

type place struct {
	name      string
	failpoint failpoint.Failpoint
}

// One member is enough for these.
var alone = []place{
	{"Kill", failpoint.KillFailpoint},
	{"RaftBeforeSavePanic", failpoint.RaftBeforeSavePanic},
	{"RaftAfterSavePanic", failpoint.RaftAfterSavePanic},
	{"RaftBeforeSaveSleep", failpoint.RaftBeforeSaveSleep},
	{"RaftAfterSaveSleep", failpoint.RaftAfterSaveSleep},
	{"BeforeCommitPanic", failpoint.BeforeCommitPanic},
	{"AfterCommitPanic", failpoint.AfterCommitPanic},
	{"BackendBeforePreCommitHookPanic", failpoint.BackendBeforePreCommitHookPanic},
	{"BackendAfterPreCommitHookPanic", failpoint.BackendAfterPreCommitHookPanic},
	{"BackendBeforeStartDBTxnPanic", failpoint.BackendBeforeStartDBTxnPanic},
	{"BackendAfterStartDBTxnPanic", failpoint.BackendAfterStartDBTxnPanic},
	{"BackendBeforeWritebackBufPanic", failpoint.BackendBeforeWritebackBufPanic},
	{"BackendAfterWritebackBufPanic", failpoint.BackendAfterWritebackBufPanic},
	{"DefragBeforeCopyPanic", failpoint.DefragBeforeCopyPanic},
	{"DefragBeforeRenamePanic", failpoint.DefragBeforeRenamePanic},
	{"SleepBeforeSendWatchResponse", failpoint.SleepBeforeSendWatchResponse},
	{"CompactBeforeCommitScheduledCompactPanic", failpoint.CompactBeforeCommitScheduledCompactPanic},
	{"CompactAfterCommitScheduledCompactPanic", failpoint.CompactAfterCommitScheduledCompactPanic},
	{"CompactBeforeCommitBatchPanic", failpoint.CompactBeforeCommitBatchPanic},
	{"CompactAfterCommitBatchPanic", failpoint.CompactAfterCommitBatchPanic},
	{"CompactBeforeSetFinishedCompactPanic", failpoint.CompactBeforeSetFinishedCompactPanic},
	{"BatchCompactBeforeSetFinishedCompactPanic", failpoint.BatchCompactBeforeSetFinishedCompactPanic},
	{"CompactAfterSetFinishedCompactPanic", failpoint.CompactAfterSetFinishedCompactPanic},
	// Places that only our server has.
	{"WALBeforeSyncPanic", ownPanic{name: "walBeforeSync"}},
	{"DefragBetweenRenamesPanic", ownPanic{name: "xDefragBetweenRenames", trigger: defragment}},
	{"IndexBetweenTxnsPanic", ownPanic{name: "xIndexBetweenTxns", trigger: compact}},
	{"SnapBeforeFilePanic", ownPanic{name: "xSnapBeforeFile"}},
	{"SnapAfterFilePanic", ownPanic{name: "xSnapAfterFile"}},
	{"SnapAfterRecordPanic", ownPanic{name: "xSnapAfterRecord"}},
	{"RingBeforePublishPanic", ownPanic{name: "xRingBeforePublish"}},
	{"RingBeforeReleasePanic", ownPanic{name: "xRingBeforeRelease"}},
}

var together = []place{
	{"RaftBeforeLeaderSendPanic", failpoint.RaftBeforeLeaderSendPanic},
	{"RaftBeforeFollowerSendPanic", failpoint.RaftBeforeFollowerSendPanic},
	{"BlackholePeerNetwork", failpoint.BlackholePeerNetwork},
	{"DelayPeerNetwork", failpoint.DelayPeerNetwork},
	{"DropPeerNetwork", failpoint.DropPeerNetwork},
	{"BeforeApplyOneConfChangeSleep", failpoint.BeforeApplyOneConfChangeSleep},
	{"MemberReplace", failpoint.MemberReplace},
	// The suite lets a member fall behind by the load alone, which a small machine may not have.
	{"RaftBeforeSaveSnapPanic", panicBehind{"raftBeforeSaveSnap"}},
	{"RaftAfterSaveSnapPanic", panicBehind{"raftAfterSaveSnap"}},
	{"RaftBeforeApplySnapPanic", panicBehind{"raftBeforeApplySnap"}},
	{"ApplyBeforeOpenSnapshotPanic", panicBehind{"applyBeforeOpenSnapshot"}},
	{"ApplyAfterOpenSnapshotPanic", panicBehind{"applyAfterOpenSnapshot"}},
	{"RaftAfterApplySnapPanic", panicBehind{"raftAfterApplySnap"}},
	{"RaftAfterWALReleasePanic", panicBehind{"raftAfterWALRelease"}},
}

func TestEveryFailpoint(t *testing.T) {
	testRunner.BeforeTest(t)
	for _, p := range alone {
		t.Run(p.name, func(t *testing.T) {
			// The others have none, as by default.
			threads := e2e.WithEnvVars(map[string]string{"ETCD_CLIENT_THREADS": "0"})
			if strings.HasPrefix(p.name, "Ring") {
				threads = e2e.WithEnvVars(map[string]string{"ETCD_CLIENT_THREADS": "1"})
			}
			withFailpoint(t, p, e2e.WithClusterSize(1), threads)
		})
	}
	for _, p := range together {
		t.Run(p.name, func(t *testing.T) { withFailpoint(t, p, threeMembers(p)...) })
	}
}

func threeMembers(p place) []e2e.EPClusterOption {
	proxy := strings.HasSuffix(p.name, "PeerNetwork")
	return []e2e.EPClusterOption{e2e.WithClusterSize(3), e2e.WithIsPeerTLS(true), e2e.WithPeerProxy(proxy)}
}

// withFailpoint runs the suite's load on a new cluster, lets something happen to it, and checks what the
// clients have seen.
func withFailpoint(t *testing.T, p place, more ...e2e.EPClusterOption) {
	keyValue := traffic.KeyValueMedium
	profile := traffic.Profile{KeyValue: &keyValue, Watch: &traffic.WatchDefault, Compaction: &traffic.CompactionDefault}
	// The suite's failpoints of compactions make their own.
	if strings.Contains(p.name, "Compact") {
		profile.Compaction = nil
	}
	cluster := e2e.NewConfig(append([]e2e.EPClusterOption{
		e2e.WithGoFailEnabled(true),
		e2e.WithSnapshotCount(50),
		e2e.WithSnapshotCatchUpEntries(50),
		e2e.WithCompactionBatchLimit(10),
		e2e.WithWatchProcessNotifyInterval(100 * time.Millisecond),
	}, more...)...)
	lg := zaptest.NewLogger(t)
	cluster.Logger = lg
	ctx := t.Context()
	c, err := e2e.NewEtcdProcessCluster(ctx, t, e2e.WithConfig(cluster))
	require.NoError(t, err)
	defer forcestopCluster(c)
	require.NoError(t, failpoint.Validate(c, p.failpoint, profile))
	testRobustness(ctx, t, lg, scenarios.TestScenario{
		Name:      p.name,
		Failpoint: p.failpoint,
		Traffic:   traffic.EtcdPutDeleteLease,
		Profile:   profile,
		Cluster:   *cluster,
	}, c)
}

// awaitRequests lets the load run for the given time, and then until it has had the successes that the
// profile requires of one second. After a minute, the suite reports that they are missing.
func awaitRequests(least time.Duration, profile traffic.Profile) {
	// The suite does not count the requests that prepare the load.
	const margin = 20
	enough := model.Successes.Load() + int64(profile.KeyValue.MinimalQPS) + margin
	time.Sleep(least)
	for end := time.Now().Add(time.Minute); model.Successes.Load() < enough && time.Now().Before(end); {
		time.Sleep(50 * time.Millisecond)
	}
}

// ownPanic ends a member at a place that the suite does not know, and starts it again.
type ownPanic struct {
	name    string
	trigger func(context.Context, *client.RecordingClient) error
}

func (f ownPanic) Name() string { return f.name + "=panic" }

func (f ownPanic) Available(_ e2e.EtcdProcessClusterConfig, member e2e.EtcdProcess, _ traffic.Profile) bool {
	return member.Failpoints().Available(f.name)
}

func (f ownPanic) Inject(ctx context.Context, _ *testing.T, _ *zap.Logger, clus *e2e.EtcdProcessCluster, baseTime time.Time, ids identity.Provider) ([]report.ClientReport, error) {
	member := clus.Procs[0]
	if err := member.Failpoints().SetupHTTP(ctx, f.name, "panic"); err != nil {
		return nil, err
	}
	reports := []report.ClientReport{}
	if f.trigger != nil {
		c, err := client.NewRecordingClient(member.EndpointsGRPC(), ids, baseTime)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		// The member may end before it answers.
		_ = f.trigger(ctx, c)
		reports = append(reports, c.Report())
	}
	if err := member.Wait(ctx); err != nil {
		return reports, fmt.Errorf("%s was not reached: %w", f.name, err)
	}
	return reports, member.Start(ctx)
}

func defragment(ctx context.Context, c *client.RecordingClient) error {
	_, err := c.Defragment(ctx)
	return err
}

func compact(ctx context.Context, c *client.RecordingClient) error {
	now, err := c.Get(ctx, "/")
	if err == nil {
		_, err = c.Compact(ctx, now.Header.Revision)
	}
	return err
}

// panicBehind stops a follower until the leader has no log for it any more. Started again, it ends while
// it takes the leader's state.
type panicBehind struct{ name string }

func (f panicBehind) Name() string { return f.name + "=panic" }

func (f panicBehind) Available(_ e2e.EtcdProcessClusterConfig, member e2e.EtcdProcess, _ traffic.Profile) bool {
	return member.Failpoints().Available(f.name)
}

func (f panicBehind) Inject(ctx context.Context, t *testing.T, _ *zap.Logger, clus *e2e.EtcdProcessCluster, _ time.Time, _ identity.Provider) ([]report.ClientReport, error) {
	leader := clus.WaitLeader(t)
	member := clus.Procs[(leader+1)%len(clus.Procs)]
	if err := member.Stop(); err != nil {
		return nil, err
	}
	if err := writeMore(ctx, clus, clus.Procs[leader]); err != nil {
		return nil, err
	}
	if err := member.Failpoints().SetupEnv(f.name, "panic"); err != nil {
		return nil, err
	}
	// It may end before it is ready.
	_ = member.Start(ctx)
	if err := member.Wait(ctx); err != nil {
		return nil, fmt.Errorf("%s was not reached: %w", f.name, err)
	}
	delete(member.Config().EnvVars, "GOFAIL_FAILPOINTS")
	return nil, member.Start(ctx)
}

// writeMore waits until the load has written more than members keep of their log.
func writeMore(ctx context.Context, clus *e2e.EtcdProcessCluster, member e2e.EtcdProcess) error {
	c, err := clientv3.New(clientv3.Config{Endpoints: member.EndpointsGRPC(), Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer c.Close()
	kept := clus.Cfg.ServerConfig.SnapshotCount + clus.Cfg.ServerConfig.SnapshotCatchUpEntries
	first := uint64(0)
	for {
		status, err := c.Status(ctx, member.EndpointsGRPC()[0])
		if err != nil {
			return err
		}
		if first == 0 {
			first = status.RaftIndex
		}
		if status.RaftIndex > first+2*kept {
			return nil
		}
		time.Sleep(50 * time.Millisecond)
	}
}
