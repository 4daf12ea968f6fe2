package declared

import (
	"cmp"
	_ "embed"
	"fmt"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

//go:embed scripts/test.sh
var testScript string

const (
	stepBeforeTest = "before-test"
	stepTest       = "test-restore"
	stepAfterTest  = "after-test"
	// testVariable makes the steps run again for each test.
	testVariable = "TEST"
)

var _ kind.RestoreTester = (*Kind)(nil)

// PlanRestoreTest spares the primary if it can.
func (r restorer) PlanRestoreTest(v kind.View) (string, error) {
	c := newCluster(r.kind, &v)
	able := c.Control.Wanted.Where(func(n *node) bool { return mayTest(c, n) && n.Health.Responsive() && !n.Unhealthy() })
	if len(able) == 0 {
		return "", model.Errorf(model.CodeStateError, "no %s of cluster %s can test a restore now", c.ControlNode, v.Cluster.Name).
			WithAction("see what is wrong with 'pleiad cluster check %s'", v.Cluster.Name)
	}
	return cmp.Or(able.First(func(n *node) bool { return !lifecycle.IsPrimary(n) }), able[0]).Node.VM.ID, nil
}

func mayTest(c *cluster, n *node) bool {
	return n.Member && n.Wanted && c.roleOf(n).TestRestore != nil && !n.Health.Gone() && !n.Health.LongSilent()
}

// tester returns the node of the running test, or nil if the test must give way.
func tester(c *cluster) *node {
	spec := c.View.Cluster
	if spec.RestoreTest == nil || spec.EndsRestoreTest() {
		return nil
	}
	if n := c.Control.Nodes.First(withID(spec.RestoreTest.NodeID)); n != nil && mayTest(c, n) {
		return n
	}
	return nil
}

// appendRestoreTest adds the running test to its node's plan. The other nodes delete what a test has left, because one that
// is killed cannot, and a successor can get its disk.
func appendRestoreTest(c *cluster) {
	started, running := c.View.Cluster.RestoreTests.StartedTime, tester(c)
	if started == 0 {
		return
	}

	for _, n := range c.Control.Nodes {
		switch r := c.roleOf(n); {
		case r.TestRestore == nil || !n.Done(stepMount) || len(n.Plan.Lanes()) == plan.MaxLanes:
		case n == running:
			n.Append(nodestate.LaneTest, testSteps(c, n)...)
		default:
			tidy := &plan.Command{Argv: []string{"rm", "-rf", diskspace.ScratchFolder(r.Disk.Path)}, TimeoutSeconds: backupTimeout}
			step := plan.Step{ID: stepAfterTest, Title: "Delete the files of a restore test", Command: tidy}
			n.Append(nodestate.LaneTest, nodestate.WithVariable(step, testVariable, fmt.Sprint(started)))
		}
	}
}

// testSteps returns the steps of the running test. They stay as the node has got them, or it would start again.
func testSteps(c *cluster, n *node) []plan.Step {
	running, started := c.View.Cluster.RestoreTest, fmt.Sprint(c.View.Cluster.RestoreTests.StartedTime)
	if nodestate.Variable(n.Told(stepTest), testVariable) == started {
		return append(told(n, stepBeforeTest), told(n, stepTest)...)
	}

	r, in := c.roleOf(n), c.scopeOf(n)
	in.backup = backupFacts{id: running.BackupID, base: running.BaseID, scratch: diskspace.ScratchFolder(r.Disk.Path)}
	switch {
	case running.Replays:
		in.backup.mark = started
	case !r.kind.spec.Backups.Log:
		in.backup.mark = running.BackupID
	}

	before, test := r.BeforeTest.step(in, stepBeforeTest, "Prepare a restore test"), r.TestRestore.step(in, stepTest, "Restore the backup")
	test.LogUnits = nil
	test.Command.Argv = shell(testScript, diskspace.WithScratch(r.Disk.Path, test.Command.Argv)...)
	test.Command.TimeoutSeconds, test.Command.Report = cmp.Or(r.TestRestore.Timeout, backupTimeout), true
	test = nodestate.WithVariable(test, "BACKUPS", running.BackupID+" "+running.BaseID)
	return []plan.Step{nodestate.WithVariable(before, testVariable, started), nodestate.WithVariable(test, testVariable, started)}
}

// RestoreTestResult gives each step a few attempts, because a server may restart during a download.
func (r restorer) RestoreTestResult(v kind.View) kind.TestResult {
	c := newCluster(r.kind, &v)
	n := tester(c)
	if n == nil {
		return kind.TestResult{State: kind.TestInterrupted, Message: "its node is gone, or has other work"}
	}

	steps, report := testSteps(c, n), n.Node.Report
	for _, step := range steps {
		if kind.BackupFailure(*n.Node, []plan.Step{step}) != nil {
			state := map[string]kind.TestState{stepBeforeTest: kind.TestImpossible, stepTest: kind.TestFailed}[step.ID]
			return kind.TestResult{State: state, Message: nodestate.OwnWords(report.Result(step.ID).Error)}
		}
		if !report.Done(step) {
			return kind.TestResult{Message: n.Spec.Name + ": " + step.Title}
		}
	}

	result := report.Result(stepTest)
	if why := strings.TrimSpace(result.Output); why != "" {
		return kind.TestResult{State: kind.TestImpossible, Message: why}
	}
	return kind.TestResult{State: kind.TestPassed, Took: time.Duration(result.Ended-result.Started) * time.Millisecond}
}
