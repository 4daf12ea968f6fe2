package kind

import "time"

// RestoreTester is a Kind whose nodes can restore a backup away from their own data. Its decisions carry out Cluster.RestoreTest.
type RestoreTester interface {
	// PlanRestoreTest returns the node that can run a test now.
	PlanRestoreTest(v View) (nodeID string, err error)
	// RestoreTestResult reports on the running test.
	RestoreTestResult(v View) TestResult
}

// TestState says how far a restore test is.
type TestState int

// Values of TestState.
const (
	TestRunning TestState = iota
	TestPassed
	TestFailed
	// TestImpossible says nothing about the backup, and TestInterrupted nothing at all.
	TestImpossible
	TestInterrupted
)

// TestResult is the state of a restore test.
type TestResult struct {
	State TestState
	// Message has the activity of a test that runs, and the cause of one that has not passed.
	Message string
	// Took is the duration of a restore that has passed.
	Took time.Duration
}
