package mounts

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind/kubeobjects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

const (
	// silentAfter is the silence after which a node is not called, in milliseconds.
	silentAfter = 60_000
	// commandTimeout limits a run of kubectl, including a pod's command.
	commandTimeout = 5 * time.Minute
	// maxObject and maxSurveyed limit what a cluster can make the server hold.
	maxObject, maxSurveyed = 4 << 20, 200_000
)

// Access reaches the nodes of clusters.
type Access struct {
	*clusters.Core
	// Call connects to the agent of a node.
	Call func(context.Context, *model.VM) (*call.Conn, error)
	// URLs are where nodes reach this server, and Anchors returns the certificates that verify it.
	URLs    []string
	Anchors func() ([]byte, error)
}

// Job is one backup or restore in a cluster.
type Job struct {
	*Access
	ID, ClusterID string
	W             tasks.Writer
}

// CheckSupported returns an error unless a cluster can have volumes.
func CheckSupported(cl *model.Cluster) error {
	if cl.Type == model.Kubernetes {
		return nil
	}
	return model.Errorf(model.CodeUnsupported, "cluster %s has the type %s, which has no namespaces or volumes", cl.Name, cl.Type).
		WithAction("choose a Kubernetes cluster")
}

// nodes returns those that answer calls, with the control plane first.
func (j Job) nodes() ([]*model.VM, error) {
	cl, err := store.Lookup(j.Store, store.Clusters, j.ClusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	v, err := j.View(cl)
	if err != nil {
		return nil, err
	}

	var all []*model.VM
	why := model.Errorf(model.CodeNodeNotReporting, "no node of cluster %s answers", cl.Name).WithAction("see 'pleiad cluster check %s'", cl.Name)
	for _, n := range v.Nodes {
		runs := n.VM.State == model.VMStarted && !n.VM.Deleting && n.Report != nil && n.Silent < silentAfter && !n.HostSilent
		switch {
		case !runs || n.VM.Pool == model.ServiceGroup:
		case n.Report.Facts.Revision < model.CallRevision:
			why = model.Errorf(model.CodeUnsupported, "cluster %s has an image from before Pleiad v0.6.0, whose nodes cannot back up volumes", cl.Name).
				WithAction("upgrade it with 'pleiad cluster change-version CLUSTER --image-id IMAGE'")
		default:
			all = append(all, n.VM)
		}
	}

	switch {
	case len(all) == 0 && cl.State == model.ClusterPendingDelete:
		return nil, model.Errorf(model.CodeConcurrentTask, "cluster %s is being deleted", cl.Name)
	case len(all) == 0:
		return nil, why
	}

	slices.SortStableFunc(all, func(a, b *model.VM) int {
		return cmp.Or(strings.Compare(a.Pool, b.Pool), cmp.Compare(unrest(cl, a), unrest(cl, b)))
	})
	return all, nil
}

// unrest is 1 for a node that has been allowed to go down or to leave.
func unrest(cl *model.Cluster, v *model.VM) int {
	if cl.Disruptions.Departure(v.ID).Granted() || cl.Disruptions.Interruption(v.ID).Granted() {
		return 1
	}

	return 0
}

// exit is the failure of a program on a node.
type exit struct {
	code      int
	complaint string
}

func (e *exit) Error() string {
	return cmp.Or(plan.Cause(model.Printable(e.complaint)), fmt.Sprint("exit code ", e.code))
}

// run runs a program as root. Its failure is an *exit. stdin may be nil.
func (j Job) run(ctx context.Context, node *model.VM, stdin io.Reader, stdout io.Writer, argv ...string) error {
	conn, err := j.Call(ctx, node)
	if err != nil {
		return j.unlessGone(node, err)
	}

	var feeding sync.WaitGroup
	defer feeding.Wait()
	running, stop := context.WithCancel(ctx)
	defer stop()

	frames := make(chan call.Frame)
	feeding.Go(func() { feed(running, cmp.Or[io.Reader](stdin, strings.NewReader("")), frames) })

	var complaint restic.Complaint
	end, err := conn.Run(ctx, call.Request{Argv: argv}, frames, func(f call.Frame) error {
		_, _ = complaint.Write(f.Stderr) // it cannot fail
		_, err := stdout.Write(f.Data)
		return err
	})

	switch {
	case errors.Is(err, call.ErrLost):
		return j.unlessGone(node, model.Errorf(model.CodeNodeNotReporting, "the connection to node %s was lost", node.Name).WithAction("try again"))
	case err != nil, end == call.End{}:
		return err
	}
	return &exit{end.ExitCode, end.Failure + complaint.String()}
}

// feed ends the input early if r fails, which its reader must notice.
func feed(ctx context.Context, r io.Reader, to chan<- call.Frame) {
	for ended := false; !ended; {
		data := make([]byte, call.MaxData)
		n, _ := io.ReadFull(r, data)
		ended = n == 0

		select {
		case to <- call.Frame{Data: data[:n], EOF: ended}:
		case <-ctx.Done():
			return
		}
	}
}

// Kubectl runs it as the cluster's administrator. If kubectl itself fails, the error is NodeStepFailed.
func (j Job) Kubectl(ctx context.Context, stdin []byte, stdout io.Writer, args ...string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout,
		model.Errorf(model.CodeNodeStepFailed, "kubectl %s has not ended after %.0f minutes", args[0], commandTimeout.Minutes()))
	defer cancel()

	all, err := j.nodes()
	if err != nil {
		return err
	}
	if all[0].Pool != "" {
		return model.Errorf(model.CodeNodeNotReporting, "no control plane node answers").WithAction("see 'pleiad cluster check CLUSTER'")
	}

	err = j.run(ctx, all[0], bytes.NewReader(stdin), stdout, append([]string{"kubectl", "--kubeconfig=/etc/kubernetes/admin.conf"}, args...)...)
	if failure, ok := errors.AsType[*exit](err); ok {
		lines := strings.Fields(strings.TrimSpace(model.Printable(failure.complaint)))
		return model.Errorf(model.CodeNodeStepFailed, "%s", model.ClipBytes(cmp.Or(strings.Join(lines, " "), failure.Error()), 1000))
	}
	return err
}

// Apply creates objects, or gives the existing ones their fields.
func (j Job) Apply(ctx context.Context, objects ...kubeobjects.Object) error {
	list, err := kubeobjects.List(objects)
	if err != nil || len(objects) == 0 {
		return err
	}
	return j.Kubectl(ctx, list, io.Discard, "apply", "--server-side", "--force-conflicts", "--field-manager=pleiad-restore", "--filename=-")
}

// Survey asks the cluster who uses its volumes.
func (j Job) Survey(ctx context.Context) (*kubeobjects.Survey, error) {
	survey := kubeobjects.NewSurvey()
	list := func(w io.Writer) error { return j.Kubectl(ctx, nil, w, kubeobjects.SurveyArgs...) }

	err := hypervisor.Pipe(list, func(r io.Reader) error {
		lines := bufio.NewScanner(r)
		lines.Buffer(nil, maxObject)

		for n := 0; lines.Scan(); n++ {
			if n == maxSurveyed {
				return model.Errorf(model.CodeUnsupported, "the cluster has more than %d pods and volumes", maxSurveyed)
			}
			if err := survey.Add(lines.Bytes()); err != nil {
				return err
			}
		}
		return lines.Err()
	})

	if cause, ok := errors.AsType[*model.Error](err); ok && cause.Code == model.CodeNodeStepFailed {
		return nil, model.Errorf(cause.Code, "cannot list the cluster's claims: %s", cause.Message).WithAction("see 'pleiad cluster check CLUSTER'")
	}
	return survey, err
}
