package plan

import (
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// causeLimit is the maximum length of a cause, in bytes.
const causeLimit = 300

// controlPlaneCheck starts the lines that kubeadm prints while it waits for the control plane.
const controlPlaneCheck = "[control-plane-check] "

var (
	checkPattern = regexp.MustCompile(regexp.QuoteMeta(controlPlaneCheck) + `Checking ([\w-]{1,40}) at`)
	// causePattern matches lines that name a cause although other lines follow: kubeadm lists
	// failed checks before it summarises them, and the programs that are healthy among those that are not.
	// dpkg lists packages after the error.
	causePattern = regexp.MustCompile(`^\[ERROR |^\[control-plane-check\] \S+ is not healthy|subprocess returned error exit status`)
	// hintPattern matches lines that only say where to look for the cause.
	hintPattern = regexp.MustCompile(`^(To see the stack trace of this error|\[preflight\] If you know what you are doing|` +
		`(See|Run) ['"]|Usage:|E: Sub-process |E: Unable to fetch some archives)`)
)

// Cause returns the line of a failed command's output that names the cause. Most programs print
// it last, but some add hints after it.
func Cause(output string) string {
	last := ""
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		if causePattern.MatchString(line) {
			return model.ClipBytes(line, causeLimit)
		}
		if line != "" && (last == "" || !hintPattern.MatchString(line)) {
			last = line
		}
	}
	if late := awaitedProgram(output); late != "" && strings.HasPrefix(last, controlPlaneCheck) {
		return late + " has not become healthy"
	}
	return model.ClipBytes(last, causeLimit)
}

// awaitedProgram returns the first program for which kubeadm was still waiting when it was ended, or "".
func awaitedProgram(output string) string {
	for _, checked := range checkPattern.FindAllStringSubmatch(output, -1) {
		if !strings.Contains(output, controlPlaneCheck+checked[1]+" is healthy") {
			return checked[1]
		}
	}
	return ""
}
