package declared

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// An import is an action whose script gets a request on its standard input, and prints what it leaves out.

const maxImportWarnings = 20

// importActions returns the action of a kind whose control plane has the script import.
func importActions(s *spec) []actionSpec {
	control := s.firstRole(func(r *role) bool { return r.Group == model.GroupControlPlane })
	if control == nil || control.Import == nil {
		return nil
	}

	action := actionSpec{Name: model.ActionImport, Roles: []string{control.Name}, Script: control.Import}
	if control.Duty != nil {
		action.Duty = model.DutyPrimary
	}
	return []actionSpec{action}
}

// giveRequest completes the command of an import. docs/reference/kind-data.md describes the request.
func giveRequest(command *plan.Command, running *model.RunningImport, password string) {
	request := struct {
		model.ImportServer
		Password string `json:"password,omitempty"`
		File     string `json:"file,omitempty"`
		Database string `json:"database,omitempty"`
		Follow   bool   `json:"follow,omitempty"`
		Check    bool   `json:"check,omitempty"`
	}{ImportServer: running.Server, Password: password, Database: running.Database, Follow: running.Follow, Check: running.Check}
	if running.FileID != "" {
		request.File = kind.ImportFilePrefix + running.FileID
	}

	command.Stdin, _ = json.Marshal(request) // it has only texts, numbers and booleans
	command.Report = true
}

// importWarnings reads the output of a finished action. That of any other action than an import is not reported.
func importWarnings(output string) (all []model.Error) {
	for line := range strings.Lines(output) {
		if line = strings.TrimSpace(line); line != "" && len(all) < maxImportWarnings {
			all = append(all, *model.Errorf(model.CodeNotCarriedOver, "%s", model.ClipBytes(line, maxReviewText)))
		}
	}
	return all
}

// importFailure reads a script's last words, which have the form CAUSE; ADVICE.
func importFailure(r *plan.StepResult) *model.Error {
	cause, advice, _ := strings.Cut(nodestate.OwnWords(r.Error), "; ")
	return model.Errorf(model.CodeNodeStepFailed, "cannot import: %s", cause).With("log", r.LogTail).
		WithAction("%s", cmp.Or(advice, "remove the cause, and import again"))
}
