package declared

import (
	"cmp"
	"fmt"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// The leader of the control plane rehearses a conversion on a copy, and later converts the data. Both scripts can
// decline: they then print CAUSE; ADVICE, and exit with 75.

const (
	stepRehearse = "rehearse"
	stepConvert  = "convert"
	// conversionVariable makes the steps run again for each conversion.
	conversionVariable = "CONVERSION"
)

var _ kind.Converter = (*Kind)(nil)

// Converts implements kind.Converter.
func (r restorer) Converts(version string, image *model.NodeImage) bool {
	own := r.kind.kindOf(image)
	return own.isLaterSeries(version, image) && own.missingPrograms(version, image) == ""
}

// isLaterSeries reports whether the kind's image could convert the data of a version, if it had that version's programs.
func (r restorer) isLaterSeries(version string, image *model.NodeImage) bool {
	if image == nil || r.kind.control().Convert == nil || !semver.IsValid(version) {
		return false
	}

	needsConversion := requiredSeries(release{version: version}, release{image.Version, r.kind.spec.Versions}) != ""
	return needsConversion && semver.Compare(image.Version, version) > 0
}

// missingPrograms returns the component without which the kind's image cannot run the data of a version, or "".
func (r restorer) missingPrograms(version string, image *model.NodeImage) string {
	name := strings.ReplaceAll(r.kind.spec.Versions.Programs, "*", strings.TrimPrefix(semver.Major(version), "v"))
	if image.Components[name] != "" {
		return ""
	}
	return name
}

// dataVersion returns the version of the data that a cluster's nodes of an image serve.
func (r restorer) dataVersion(c *model.Cluster, image *model.NodeImage) string {
	if r.Converts(c.Version, image) {
		return c.Version
	}
	return image.Version
}

// isConverting reports whether a cluster may be down for a conversion.
func isConverting(c *model.Cluster) bool { return c.ActiveConversion().Is(model.ConversionConverting) }

// conversionStep returns the step of the present stage, or nil. It stays as the node has got it, or the node would start again.
func conversionStep(c *cluster, n *node) *plan.Step {
	running, r, in := c.View.Cluster.ActiveConversion(), c.roleOf(n), c.scopeOf(n)
	if running == nil || r.Convert == nil {
		return nil
	}

	started := fmt.Sprint(running.Since)
	in.backup = backupFacts{restore: started, scratch: diskspace.ScratchFolder(r.Disk.Path)}

	var step plan.Step
	switch running.Stage {
	case model.ConversionRehearsing:
		step = r.Rehearse.step(in, stepRehearse, "Convert a copy of the data")
		step.Command.Argv = diskspace.WithScratch(r.Disk.Path, step.Command.Argv)
	case model.ConversionConverting:
		step = r.Convert.step(in, stepConvert, "Convert the data")
	default:
		return nil
	}

	if told := n.Told(step.ID); nodestate.Variable(told, conversionVariable) == started {
		return told
	}
	step.Command.Argv, step.Command.Report = shell(testScript, step.Command.Argv...), true
	return new(nodestate.WithVariable(step, conversionVariable, started))
}

// convertSteps returns the leader's step while the cluster is down for a conversion.
func convertSteps(c *cluster, n *node) []plan.Step {
	if step := conversionStep(c, n); step != nil && step.ID == stepConvert {
		return []plan.Step{*step}
	}
	return nil
}

// appendRehearsal adds the rehearsal to the leader's plan, where it holds up no repair.
func appendRehearsal(c *cluster) {
	n := c.Control.Leader
	if n == nil || len(n.Plan.Steps) == 0 {
		return
	}
	if step := conversionStep(c, n); step != nil && step.ID == stepRehearse {
		n.Append(nodestate.LaneAction, *step)
	}
}

// conversionProgress reports on the step of the present stage. If the script convert fails, the data can be in any
// state. So the node keeps trying, as with all steps that a task waits for.
func conversionProgress(c *cluster) kind.Progress {
	n := c.Control.Leader
	if n == nil {
		return kind.Progress{}
	}
	step := conversionStep(c, n)
	if step == nil {
		return kind.Progress{}
	}

	result := n.Node.Report.Result(step.ID)
	switch {
	case step.ID == stepRehearse && kind.BackupFailure(*n.Node, []plan.Step{*step}) != nil:
		return notConverted(c.View.Cluster, nodestate.OwnWords(result.Error))
	case !n.Node.Report.Done(*step):
		return nodestate.Progress(true, false, "on "+n.Spec.Name)
	case strings.TrimSpace(result.Output) != "":
		return notConverted(c.View.Cluster, strings.TrimSpace(result.Output))
	}
	return nodestate.Progress(true, true, "on "+n.Spec.Name)
}

func notConverted(c *model.Cluster, said string) kind.Progress {
	cause, advice, _ := strings.Cut(said, "; ")
	if diskspace.IsRefusal(cause) {
		advice = "enlarge the disks with 'pleiad cluster update " + c.Name + " --data-disk-size GB'"
	}

	err := model.Errorf(model.CodeNotConverted, "cluster %s stays at version %s: %s", c.Name, c.Version, model.ClipBytes(cause, maxReviewText)).
		WithAction("%s, and run 'pleiad cluster upgrade %s --image-id %s'", cmp.Or(advice, "remove the cause"), c.Name, c.ImageID)
	return kind.Progress{State: model.TaskError, Error: err}
}
