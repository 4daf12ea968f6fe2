package plan

import (
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// causeLimit is the maximum length of a cause, in bytes.
const causeLimit = 300

var (
	// causePattern matches lines that name a cause although other lines follow: kubeadm lists
	// failed checks before it summarises them, and dpkg lists packages after the error.
	causePattern = regexp.MustCompile(`^\[ERROR |subprocess returned error exit status`)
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
	return model.ClipBytes(last, causeLimit)
}
