package plan

import "github.com/pleiad/pleiad/internal/model"

// StepState is the state of a step on a node.
type StepState string

// Values of StepState.
const (
	StepRunning StepState = "RUNNING"
	StepDone    StepState = "DONE"
	StepFailed  StepState = "FAILED"
)

// StepResult is a node's report about one step. Times are milliseconds since the Unix epoch.
type StepResult struct {
	ID      string    `json:"id"`
	Hash    string    `json:"hash"`
	State   StepState `json:"state"`
	Started int64     `json:"started"`
	Ended   int64     `json:"ended,omitempty"`
	// Attempts counts the runs with this hash, including the current one.
	Attempts int `json:"attempts"`
	// Error is why the last attempt failed. It is kept while the next attempt runs.
	Error string `json:"error,omitempty"`
	// LogTail is set if State is StepFailed.
	LogTail string `json:"logTail,omitempty"`
	// Output is the standard output of a Command with Report.
	Output string `json:"output,omitempty"`
}

// Facts describe a node, as found by its agent.
type Facts struct {
	AgentVersion string `json:"agentVersion"`
	// Revision is the agent's model.NodeRevision.
	Revision  int      `json:"revision,omitempty"`
	BootID    string   `json:"bootId"`
	Hostname  string   `json:"hostname"`
	Kernel    string   `json:"kernel"`
	Addresses []string `json:"addresses,omitempty"`
	CPUs      int      `json:"cpus"`
	Memory    int64    `json:"memory" doc:"Bytes."`
	// Features are the kernel features that a cluster type may need and the node has, e.g.
	// ip_vs, br_netfilter, overlay.
	Features []string `json:"features,omitempty"`
	// Target is set on the control plane of a cluster that has the user's own endpoint.
	Target *TargetState `json:"target,omitempty"`
}

// Report is the state of a node as reported by its agent. The controller keeps the latest one.
type Report struct {
	NodeID string `json:"nodeId"`
	// Agent is a random id of the agent process, and Serial the number of its report. They
	// show which of two reports is newer, as reports may arrive late.
	Agent  string `json:"agent,omitempty"`
	Serial int64  `json:"serial,omitempty"`
	// PlanHash identifies the node's current plan. Results are in the order of its steps.
	PlanHash string `json:"planHash,omitempty"`
	// Refused is why the node rejected the last plan, if it did.
	Refused string       `json:"refused,omitempty"`
	Facts   Facts        `json:"facts"`
	Results []StepResult `json:"results,omitempty"`
	// Observed are the results of the plan's observations.
	Observed []Observed `json:"observed,omitempty"`
}

// HasLanes reports whether the agent runs the lanes of a plan side by side. It works on a nil Report.
func (r *Report) HasLanes() bool { return r != nil && r.Facts.Revision >= 1 }

// Before reports whether both reports are from the same agent process and r is the older one.
func (r *Report) Before(o *Report) bool { return r.Agent == o.Agent && r.Serial < o.Serial }

// Observed is the latest result of an observation.
type Observed struct {
	ID string `json:"id"`
	// Output is what the command printed when it last succeeded, up to MaxObserved bytes.
	Output string `json:"output"`
	// Error is empty if the last run succeeded. While runs fail, it is why the first of them failed,
	// so that times and ports in the command's messages cause no new reports.
	Error string `json:"error,omitempty"`
}

// Saw returns the output of an observation. ok is false if the last run failed, or there
// was none. Saw works on a nil Report.
func (r *Report) Saw(id string) (output string, ok bool) {
	if r == nil {
		return "", false
	}
	for _, o := range r.Observed {
		if o.ID == id {
			return o.Output, o.Error == ""
		}
	}
	return "", false
}

// Enrollment records the registration of a node, so that its token works only once. A
// second registration with the same key is a retry and gets the same certificate. One with
// another key is refused.
type Enrollment struct {
	NodeID string `json:"nodeId"`
	// KeyHash is the SHA-256 of the node's public key, in hexadecimal.
	KeyHash     string `json:"keyHash"`
	Certificate []byte `json:"certificate"`
	Time        int64  `json:"time"`
	// ConfirmedCA is the fingerprint of the CA that the node saved during the last rotation.
	ConfirmedCA string `json:"confirmedCa,omitempty"`
}

// Done reports whether the node has completed the current version of the step.
func (r *Report) Done(s Step) bool {
	res := r.Result(s.ID)
	return res != nil && res.State == StepDone && res.Hash == s.Hash()
}

// Completed reports whether the node has completed any version of a step. It is for steps that have
// one meaning, whichever release has worded them.
func (r *Report) Completed(id string) bool {
	res := r.Result(id)
	return res != nil && res.State == StepDone
}

// Result returns the result of a step, or nil if there is none. It works on a nil Report.
func (r *Report) Result(id string) *StepResult {
	if r == nil {
		return nil
	}
	for i := range r.Results {
		if r.Results[i].ID == id {
			return &r.Results[i]
		}
	}
	return nil
}

// AllDone reports whether the node has completed all steps of p.
func (r *Report) AllDone(p Plan) bool {
	for _, s := range p.Steps {
		if !r.Done(s) {
			return false
		}
	}
	return r != nil
}

// Failure returns an error with the log for the first failed step of p, or nil.
func (r *Report) Failure(node string, p Plan) *model.Error {
	for _, s := range p.Steps {
		res := r.Result(s.ID)
		if res == nil || res.State != StepFailed || res.Hash != s.Hash() {
			continue
		}
		title := s.Title
		if title == "" {
			title = s.ID
		}
		return model.Errorf(model.CodeNodeStepFailed, "node %s: %s: %s", node, title, res.Error).
			With("node", node).With("step", s.ID).With("log", res.LogTail)
	}
	return nil
}
