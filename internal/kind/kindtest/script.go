package kindtest

import (
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Command executes a command of a script and returns its output.
type Command func(name string, args []string) ([]string, error)

// Play runs the scripts in testdata, each with a new Command, and compares their output.
// With update it writes the output to the scripts instead. Each line of a script is a
// command. Lines that start with "> " are the output of the command before them, and lines
// that start with # are comments.
func Play(t *testing.T, update bool, begin func() Command) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scenarios: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			script, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := play(t, string(script), begin())
			if update {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if got != string(script) {
				t.Errorf("the output differs (go test -update writes it to the script):\n%s", FirstDifference(got, string(script)))
			}
		})
	}
}

// play runs a script and returns it with the output of its commands.
func play(t *testing.T, script string, command Command) string {
	t.Helper()
	var out strings.Builder
	for i, line := range strings.Split(strings.TrimSuffix(script, "\n"), "\n") {
		if strings.HasPrefix(line, ">") {
			continue
		}
		fmt.Fprintln(&out, line)
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		printed, err := command(words[0], words[1:])
		if err != nil {
			t.Fatalf("line %d: %s: %v", i+1, line, err)
		}
		for _, p := range printed {
			fmt.Fprintln(&out, "> "+p)
		}
	}
	return out.String()
}

// Spec returns the cluster described by the words NAME KEY=VALUE…. It handles workers=N,
// and passes other keys to other.
func Spec(words []string, other func(c *model.Cluster, key, value string)) *model.Cluster {
	c := &model.Cluster{Meta: model.Meta{Name: words[0]}}
	for _, w := range words[1:] {
		key, value, _ := strings.Cut(w, "=")
		if key == "workers" {
			c.WorkerCount, _ = strconv.Atoi(value)
		} else {
			other(c, key, value)
		}
	}
	return c
}

// Interpreter applies the commands that scripts of all kinds have in common to a World.
type Interpreter struct {
	World *World
}

// Execute executes one of these commands:
//
//	decide                   makes a decision and prints it
//	do                       carries out the last decision
//	settle                   decides and carries out until nothing changes
//	run-all                  creates and deletes VMs, and lets all nodes that report do their
//	                         plans, until nothing changes
//	start NODE...            starts the VMs
//	reports NODE...          the agents register, but have not done anything yet
//	runs NODE STEP           the agent does its plan up to this step, or all of it
//	begins NODE STEP         the node runs its plan, and is busy with the step
//	fails NODE STEP N TEXT   the step fails for the Nth time
//	silent NODE DURATION     the node has not reported for this time
//	broken NODE TEXT         the hypervisor cannot create the VM
//	deleting NODE            the VM is being deleted
//	gone NODE                the VM has been deleted
//	resize N                 changes the number of workers
//	image VERSION            changes the cluster to an image with this version
//	nodes                    prints the existing nodes with their versions
//	peers                    prints the peers of each node that was told to run keepalived
//	end-task                 ends the task, and sends the plans that result from that
//	wait DURATION            advances the time
//	missing NODE             the host reports that the VM does not exist
//	cannot-start NODE TEXT   the VM is off, and its host fails to start it
//	built-from-current NODE  the node has the cluster's image
//	leave NODE               the node must leave its host
//	content NODE STEP        prints the files of a step, or the arguments of its script
//	sees NODE ID TEXT        an observation of the node prints this; a semicolon ends a line
//	cannot-see NODE ID TEXT  an observation of the node fails
//	lanes NODE               prints the steps that the node has yet to do, by lane, with their titles
//	health                   decides, carries that out, and prints replacements and conditions that are not True
//	advice CONDITION         prints the action of a condition
//	check-workloads          tasks check the workloads from now on
//	older-agents             the agents are those of a release without lanes
//	cancel-upgrade           cancels the change of the image
//	egress KEY=VALUE...      replaces the settings for outbound access:
//	                         trust=NAME,NAME proxy=URL direct=HOST,HOST REGISTRY=URL,URL
func (in Interpreter) Execute(name string, args []string) ([]string, error) {
	if out, known := in.executeOnEndpoint(name, args); known {
		return out, nil
	}

	w, c := in.World, in.World.View.Cluster
	switch name {
	case "decide":
		return w.Describe(w.Decide()), nil
	case "do":
		return nil, w.CarryOut()
	case "settle":
		for range 10 {
			d := w.Decide()
			if err := w.CarryOut(); err != nil {
				return nil, err
			}
			if Idle(d) {
				return nil, nil
			}
		}
		return nil, fmt.Errorf("the decisions do not settle")
	case "run-all":
		return nil, w.RunAll()
	case "resize":
		count, err := strconv.Atoi(args[0])
		w.Resize(c.Pools[0].Name, count)
		return nil, err
	case "image":
		w.ChangeImage(args[0])
		return nil, nil
	case "nodes":
		var out []string
		for _, n := range w.View.Nodes {
			out = append(out, n.VM.Name+" "+n.Image.Version)
		}
		slices.Sort(out)
		return out, nil
	case "peers":
		return w.peers(), nil
	case "end-task":
		c.State, c.TaskID = model.ClusterReady, ""
		w.Decide()
		return nil, w.CarryOut()
	case "wait":
		d, err := time.ParseDuration(args[0])
		w.View.Now += d.Milliseconds()
		return nil, err
	case "health":
		return w.health()
	case "check-workloads":
		w.IgnoresWorkloads = false
		return nil, nil
	case "advice":
		return []string{model.ConditionOf(w.Decide().Conditions, args[0]).Action}, nil
	case "older-agents":
		w.Agents.Older = true
		return nil, nil
	case "cancel-upgrade":
		c.State, c.TaskID, c.UpgradeCanceled = model.ClusterReady, "", true
		return nil, nil
	case "egress":
		w.View.Egress = egress(args)
		return nil, nil
	}
	for _, a := range args[:1] {
		if w.Node(a) == nil {
			return nil, fmt.Errorf("node %s does not exist", a)
		}
	}
	switch name {
	case "content":
		return content(w.Node(args[0]), args[1])
	case "lanes":
		return lanes(w.Node(args[0])), nil
	}
	return nil, in.executeOnNode(name, w.Node(args[0]), args)
}

// content returns the files of a step, or the arguments of its script.
func content(n *kind.Node, step string) ([]string, error) {
	for _, s := range n.Plan.Steps {
		if s.ID != step {
			continue
		}
		var out []string
		for _, f := range s.Files {
			out = append(append(out, f.Path), strings.Split(strings.TrimSpace(string(f.Content)), "\n")...)
		}
		if s.Command != nil {
			for _, a := range s.Command.Argv[min(4, len(s.Command.Argv)):] {
				out = append(out, strings.Split(strings.TrimSpace(a), "\n")...)
			}
		}
		return out, nil
	}
	return nil, fmt.Errorf("step %s does not exist", step)
}

// egress parses the settings of the egress command. Its certificates contain only their names.
func egress(words []string) model.Egress {
	var e model.Egress
	for _, w := range words {
		key, value, _ := strings.Cut(w, "=")
		values := strings.Split(value, ",")
		switch key {
		case "trust":
			for _, name := range values {
				e.TrustBundle += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(name)}))
			}
		case "proxy":
			e.Proxy.HTTPProxy, e.Proxy.HTTPSProxy = value, value
		case "direct":
			e.Proxy.NoProxy = values
		default:
			e.RegistryMirrors = append(e.RegistryMirrors, model.RegistryMirror{Registry: key, Endpoints: values})
		}
	}
	return e
}

// executeOnNode executes the commands for a single node, which is the first argument.
func (in Interpreter) executeOnNode(name string, n *kind.Node, args []string) error {
	w := in.World
	switch name {
	case "start":
		for _, a := range args {
			w.Node(a).VM.State = model.VMStarted
		}
	case "reports":
		for _, a := range args {
			w.Node(a).Report = w.Agents.NewReport(w.Node(a))
		}
	case "runs":
		return w.Agents.Run(args[0], args[1])
	case "begins":
		return w.Agents.Begin(args[0], args[1])
	case "fails":
		attempts, err := strconv.Atoi(args[2])
		if err != nil {
			return err
		}
		return w.Agents.Fail(args[0], args[1], attempts, strings.Join(args[3:], " "))
	case "silent":
		d, err := time.ParseDuration(args[1])
		n.Silent = d.Milliseconds()
		return err
	case "broken":
		n.VM.State = model.VMError
		n.VM.Error = model.Errorf(model.CodeHypervisorError, "%s", strings.Join(args[1:], " ")).WithAction("check the host")
	case "sees":
		w.Agents.Observe(args[0], args[1], strings.Split(strings.Join(args[2:], " "), "; "))
	case "cannot-see":
		simulation.SetObserved(n, plan.Observed{ID: args[1], Error: strings.Join(args[2:], " ")})
	case "missing":
		n.Missing = true
	case "cannot-start":
		n.Halt = model.Condition{Type: "Running", Status: "False", Reason: model.ReasonCannotStart, Message: strings.Join(args[1:], " ")}
	case "built-from-current":
		n.VM.SourceImageID, n.Image = w.View.Cluster.ImageID, w.View.Image
	case "leave":
		n.VM.Leaving = true
	case "deleting":
		n.VM.Deleting = true
	case "gone":
		w.View.Nodes = slices.DeleteFunc(w.View.Nodes, func(o kind.Node) bool { return o.VM.Name == args[0] })
	default:
		return fmt.Errorf("unknown command")
	}
	return nil
}

// Describe formats a decision.
func (w *World) Describe(d kind.Decision) []string {
	var out []string
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	for _, r := range d.Issue {
		say("issue    %s", r.Name)
	}
	for _, r := range d.Replace {
		say("replace  %s: %s", w.ByID(r.NodeID).VM.Name, r.Why)
	}
	for _, id := range slices.Sorted(maps.Keys(d.Apply)) {
		var steps []string
		for _, s := range d.Apply[id].Steps {
			steps = append(steps, s.ID)
		}
		say("apply    %s: %s", w.ByID(id).VM.Name, strings.Join(steps, " "))
	}
	for _, id := range d.Stop {
		say("stop     %s", w.ByID(id).VM.Name)
	}
	for _, name := range d.Forget {
		say("forget   %s", name)
	}
	for _, id := range d.ForgottenUsers {
		say("dropped  %s", id)
	}
	for _, id := range d.Remove {
		say("remove   %s", w.ByID(id).VM.Name)
	}
	for _, key := range slices.Sorted(maps.Keys(d.Publish)) {
		say("publish  %s=%s", key, d.Publish[key])
	}
	if d.Endpoint != "" {
		say("endpoint %s", d.Endpoint)
	}
	ops := w.Kind.Steps(w.View.Cluster)
	if w.View.Cluster.State == model.ClusterResizing {
		ops = append(ops, w.Kind.Removal(w.View.Cluster)...)
	}
	for _, op := range ops {
		p := d.Progress[op]
		_, name, _ := strings.Cut(op, fmt.Sprintf("_%s_CLUSTER_", w.Kind.Type()))
		line := fmt.Sprintf("%-9s %s %s", p.State, name, p.Message)
		say("%s", strings.TrimSpace(line))
		if p.Error != nil {
			say("          %s", p.Error.Code)
		}
	}
	for _, c := range d.Conditions {
		say("%s=%s (%s)", c.Type, c.Status, c.Message)
	}
	if d.Workloads != nil {
		say("workloads idle before: %q; stopped: %q", d.Workloads.Idle, d.Workloads.Stopped)
	}
	if d.Failed != nil {
		say("FAILED   %v", d.Failed)
	}
	if d.Ready {
		say("READY")
	}
	return out
}

// FirstDifference returns the first line in which two texts differ.
func FirstDifference(got, want string) string {
	g, w := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range g {
		if i >= len(w) || g[i] != w[i] {
			was := "(end)"
			if i < len(w) {
				was = w[i]
			}
			return fmt.Sprintf("line %d\n got: %s\nwant: %s", i+1, g[i], was)
		}
	}
	return fmt.Sprintf("line %d\n got: (end)\nwant: %s", len(g)+1, w[len(g)])
}
