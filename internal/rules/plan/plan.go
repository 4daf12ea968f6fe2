// Package plan defines what the controller tells a node to do (Plan), and what the node
// reports back (Report).
//
// A Plan is a list of steps. The node's agent runs the steps of one lane in order, and different
// lanes side by side. Each step has an id and a hash of its content. The agent does not repeat a step
// that has succeeded with the same hash. So the controller can send a plan again after a crash,
// append steps, or change a step in the middle: then the agent runs only the changed steps again. If
// a step fails, its lane stops there and retries later. The Report says which step failed, and why,
// with the end of the logs.
//
// The package is pure: it does no I/O, reads no clock and starts no goroutine. A plan may contain
// private keys. It is stored encrypted, sent only to its own node, and must never be logged.
package plan

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Plan is the desired state of a node.
type Plan struct {
	// NodeID is the id of the node's VM.
	NodeID string `json:"nodeId"`
	Steps  []Step `json:"steps"`
	// Retry resets the attempt counters of failed steps whenever it changes, because the
	// cause may have been fixed.
	Retry string `json:"retry,omitempty"`
	// Observe are commands to run periodically, in parallel with the steps.
	Observe []Observation `json:"observe,omitempty"`
	// Hostname replaces the name in the node's user data, before any step runs. Only a node that has
	// been a spare gets one.
	Hostname string `json:"hostname,omitempty"`
}

// Observation is a command that the agent runs periodically as long as the plan has it. The
// agent reports its output whenever it changes.
type Observation struct {
	// ID is unique within the plan.
	ID string `json:"id"`
	// Argv must not change anything. The agent stops it after IntervalSeconds, but allows 20 seconds.
	Argv []string `json:"argv"`
	// IntervalSeconds is the time between the starts of two runs, at least 1. After a slow run,
	// the agent waits as long as that run took.
	IntervalSeconds int `json:"intervalSeconds"`
}

// Step is one action. Exactly one of Files, Command, Service, Probe and Transfer is set.
type Step struct {
	// ID is unique within the plan. It stays the same when the content changes.
	ID string `json:"id"`
	// Title describes the step to users.
	Title string `json:"title,omitempty"`
	// Lane names the sequence that the step belongs to. A step waits only for the earlier steps of
	// its own lane. Lane is not part of the step's hash, so a step can move to another lane without
	// running again. Only agents with Report.HasLanes accept a plan that names a lane.
	Lane    string   `json:"lane,omitempty"`
	Files   []File   `json:"files,omitempty"`
	Command *Command `json:"command,omitempty"`
	Service *Service `json:"service,omitempty"`
	Probe   *Probe   `json:"probe,omitempty"`
	// Transfer is unknown to the agents of images that cannot take backups.
	Transfer *Transfer `json:"transfer,omitempty"`
	// LogUnits are systemd units. The ends of their journals are reported if the step fails.
	LogUnits []string `json:"logUnits,omitempty"`
	// LogFiles are glob patterns of files. Their ends are reported if the step fails.
	LogFiles []string `json:"logFiles,omitempty"`
}

// File is replaced atomically if its content or mode differs. A step writes its files in any order.
type File struct {
	Path string `json:"path"`
	// Mode is octal, e.g. "0600".
	Mode    string `json:"mode"`
	Content []byte `json:"content"`
	// Owner is the user whose file it is, if not root. Agents of v0.4.0 and earlier refuse it.
	Owner string `json:"owner,omitempty"`
}

// Command runs a program directly, without a shell.
type Command struct {
	Argv []string `json:"argv"`
	Env  []string `json:"env,omitempty"`
	// Stdin is the program's input. Pass secrets here or in files, never in Argv.
	Stdin []byte `json:"stdin,omitempty"`
	// Creates is a path. If it exists, the step is done and the command does not run.
	Creates string `json:"creates,omitempty"`
	// Unless is a command. If it succeeds, the step is done and Argv does not run.
	Unless []string `json:"unless,omitempty"`
	// Cleanup runs before a command is retried after it failed or was interrupted.
	Cleanup []string `json:"cleanup,omitempty"`
	// TimeoutSeconds limits each run. 0 means 60.
	TimeoutSeconds int `json:"timeoutSeconds,omitempty"`
	// Report adds the program's standard output to the result, up to MaxOutput bytes.
	Report bool `json:"report,omitempty"`
}

// Service sets the state of a systemd unit.
type Service struct {
	Unit string `json:"unit"`
	// State is started, restarted or stopped.
	State  string `json:"state"`
	Enable bool   `json:"enable,omitempty"`
}

// Probe waits until a check succeeds. Exactly one of HTTP, TCP, DNS and Exec is set.
type Probe struct {
	HTTP *HTTPProbe `json:"http,omitempty"`
	TCP  string     `json:"tcp,omitempty"`
	DNS  *DNSProbe  `json:"dns,omitempty"`
	Exec []string   `json:"exec,omitempty"`
	// IntervalMillis is the time between checks. 0 means 200.
	IntervalMillis int `json:"intervalMillis,omitempty"`
	// TimeoutSeconds is the time after which the step fails. 0 means 60.
	TimeoutSeconds int `json:"timeoutSeconds,omitempty"`
}

// HTTPProbe succeeds if the server returns a status from 200 to 299.
type HTTPProbe struct {
	URL string `json:"url"`
	// CAFile is used to verify the server. If it is empty, the system's CAs are used.
	CAFile string `json:"caFile,omitempty"`
	// CertFile and KeyFile are the client certificate.
	CertFile string `json:"certFile,omitempty"`
	KeyFile  string `json:"keyFile,omitempty"`
}

// DNSProbe succeeds if Server returns at least one address for Name.
type DNSProbe struct {
	Server string `json:"server"`
	Name   string `json:"name"`
}

// Limits of plans and reports.
const (
	MaxOutput  = 16 << 10 // bytes of a command's output in a report
	MaxLogTail = 16 << 10 // bytes of a log in a report
	MaxSteps   = 200      // steps in a plan
	MaxLanes   = 8        // lanes in a plan, including the one without a name
	// MaxObserved is the number of bytes of an observation's output in a report.
	MaxObserved = 256 << 10
	// MaxObservations is the number of observations in a plan.
	MaxObservations = 8
	MaxPlan         = 4 << 20 // bytes of a plan as JSON
)

// Hash returns a hash of the step's content.
func (s Step) Hash() string {
	h := sha256.New()
	s.Lane = ""
	// Every decision hashes all steps, and json.Marshal would copy them.
	if err := json.NewEncoder(withoutNewline{h}).Encode(s); err != nil { // cannot happen: JSON can encode all fields of a Step
		panic(err)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// withoutNewline drops the newline that a json.Encoder writes after a value.
type withoutNewline struct{ io.Writer }

func (w withoutNewline) Write(p []byte) (int, error) {
	_, err := w.Writer.Write(bytes.TrimSuffix(p, []byte("\n")))
	return len(p), err
}

// Hash returns a hash of the plan's content.
func (p Plan) Hash() string {
	h := sha256.New()
	fmt.Fprintln(h, p.NodeID)
	for _, s := range p.Steps {
		fmt.Fprintln(h, s.ID, s.Hash())
		if s.Lane != "" {
			fmt.Fprintln(h, "lane", s.Lane)
		}
	}
	for _, o := range p.Observe {
		fmt.Fprintf(h, "%s %q %d\n", o.ID, o.Argv, o.IntervalSeconds)
	}
	if p.Retry != "" {
		fmt.Fprintln(h, "retry", p.Retry)
	}
	if p.Hostname != "" {
		fmt.Fprintln(h, "hostname", p.Hostname)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// Lanes returns the names of the plan's lanes, in the order of their first steps.
func (p Plan) Lanes() []string {
	var lanes []string
	for _, s := range p.Steps {
		if !slices.Contains(lanes, s.Lane) {
			lanes = append(lanes, s.Lane)
		}
	}
	return lanes
}

// Parse decodes and validates a plan. It refuses unknown fields: a node that ignored them
// would not do what was asked, and would calculate other hashes than the controller.
func Parse(data []byte) (Plan, error) {
	if len(data) > MaxPlan {
		return Plan{}, fmt.Errorf("plan exceeds %d bytes", MaxPlan)
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	var p Plan
	if err := d.Decode(&p); err != nil {
		return Plan{}, fmt.Errorf("plan: %w", err)
	}
	if _, err := d.Token(); err != io.EOF {
		return Plan{}, errors.New("plan: more data follows the JSON document")
	}
	if err := p.Validate(); err != nil {
		return Plan{}, err
	}
	return p, nil
}

// Validate checks that the agent can apply the plan.
func (p Plan) Validate() error {
	if len(p.Steps) > MaxSteps {
		return fmt.Errorf("plan has %d steps, at most %d are allowed", len(p.Steps), MaxSteps)
	}
	if lanes := len(p.Lanes()); lanes > MaxLanes {
		return fmt.Errorf("plan has %d lanes, at most %d are allowed", lanes, MaxLanes)
	}
	seen := make(map[string]bool, len(p.Steps))
	for _, s := range p.Steps {
		if s.ID == "" || seen[s.ID] {
			return fmt.Errorf("step id %q is empty or a duplicate", s.ID)
		}
		seen[s.ID] = true
		if err := s.validate(); err != nil {
			return fmt.Errorf("step %s: %w", s.ID, err)
		}
	}
	if len(p.Observe) > MaxObservations {
		return fmt.Errorf("plan has %d observations, at most %d are allowed", len(p.Observe), MaxObservations)
	}
	observed := make(map[string]bool, len(p.Observe))
	for _, o := range p.Observe {
		switch {
		case o.ID == "" || observed[o.ID]:
			return fmt.Errorf("observation id %q is empty or a duplicate", o.ID)
		case len(o.Argv) == 0 || o.Argv[0] == "":
			return fmt.Errorf("observation %s: command is empty", o.ID)
		case o.IntervalSeconds < 1 || o.IntervalSeconds > 24*60*60:
			return fmt.Errorf("observation %s: intervalSeconds must be 1 to 86400 (was %d)", o.ID, o.IntervalSeconds)
		}
		observed[o.ID] = true
	}
	return nil
}

func (s Step) validate() error {
	actions := 0
	if len(s.Files) > 0 {
		actions++
		paths := make(map[string]bool, len(s.Files))
		for _, f := range s.Files {
			if !isFilePath(f.Path) {
				return fmt.Errorf("file path %q is not absolute and clean", f.Path)
			}
			if paths[f.Path] {
				return fmt.Errorf("file path %q is a duplicate", f.Path)
			}
			paths[f.Path] = true
			if mode, err := strconv.ParseUint(f.Mode, 8, 32); err != nil || mode > 0o7777 {
				return fmt.Errorf("mode of %s must be octal (was %q)", f.Path, f.Mode)
			}
		}
	}
	if c := s.Command; c != nil {
		actions++
		if len(c.Argv) == 0 || c.Argv[0] == "" {
			return fmt.Errorf("command is empty")
		}
		if c.Creates != "" && !isFilePath(c.Creates) {
			return fmt.Errorf("creates %q must be an absolute and clean path", c.Creates)
		}
		if err := checkTimeout(c.TimeoutSeconds); err != nil {
			return err
		}
	}
	if v := s.Service; v != nil {
		actions++
		if v.Unit == "" || (v.State != "started" && v.State != "restarted" && v.State != "stopped") {
			return fmt.Errorf("state of service %q must be started, restarted or stopped (was %q)", v.Unit, v.State)
		}
	}
	if b := s.Probe; b != nil {
		actions++
		n := 0
		for _, set := range []bool{b.HTTP != nil, b.TCP != "", b.DNS != nil, len(b.Exec) > 0} {
			if set {
				n++
			}
		}
		if n != 1 {
			return fmt.Errorf("a probe must have exactly one check (has %d)", n)
		}
		if b.IntervalMillis < 0 {
			return fmt.Errorf("intervalMillis must not be negative (was %d)", b.IntervalMillis)
		}
		if err := checkTimeout(b.TimeoutSeconds); err != nil {
			return err
		}
	}
	if t := s.Transfer; t != nil {
		actions++
		if err := t.validate(); err != nil {
			return err
		}
	}
	if actions != 1 {
		return fmt.Errorf("a step must have exactly one action (has %d)", actions)
	}
	return nil
}

// checkTimeout limits timeouts to a day, which also keeps durations from overflowing.
func checkTimeout(seconds int) error {
	if seconds < 0 || seconds > 24*60*60 {
		return fmt.Errorf("timeoutSeconds must be 0 to 86400 (was %d)", seconds)
	}
	return nil
}

// isFilePath reports whether p is an absolute path in its shortest form, so that a file has
// only one name.
func isFilePath(p string) bool {
	return path.IsAbs(p) && path.Clean(p) == p && p != "/" && !strings.ContainsRune(p, 0)
}
