package kit

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clierr"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/model"
)

// Report prints an error and returns the exit code. People get the message and the
// next action, programs a document with all fields.
func (s *Session) Report(cmd *cobra.Command, err error) int {
	if code, ok := errors.AsType[RemoteExit](err); ok { // the command has said what is wrong
		return int(code)
	}
	switch {
	case err == nil:
		return ExitOK
	case errors.Is(err, ErrCancelled):
		fmt.Fprintln(s.Env.Stderr, "Cancelled")
		return ExitOK
	case errors.Is(err, ErrUnhealthy):
		return ExitUnhealthy
	case errors.Is(err, ErrDifferent):
		return ExitDifferent
	}
	code := exitCode(err)
	d := DescribeError(err)
	if format, _ := s.outputFormat(); format.Structured() {
		if err := writeDocument(s.Env.Stderr, format, d); err == nil {
			return code
		}
	}
	if d.Code != "" {
		d.Message = nameFlags(cmd, d.Message)
	}
	var text strings.Builder
	d.Write(&text)
	fmt.Fprint(s.Env.Stderr, s.LinkManual(text.String()))
	if code == ExitUsage || code == ExitUnknownCommand {
		fmt.Fprintf(s.Env.Stderr, "See \"%s --help\".\n", cmd.CommandPath())
	}
	return code
}

func exitCode(err error) int {
	var unknown UnknownCommandError
	switch {
	case errors.As(err, &unknown):
		return ExitUnknownCommand
	case isUsage(err):
		return ExitUsage
	default:
		return ExitError
	}
}

// isUsage reports whether the command line was wrong. Cobra parses the flags before
// the command without calling the hook for flag errors, so pflag's errors count too.
func isUsage(err error) bool {
	var (
		usage   UsageError
		missing *pflag.NotExistError
		value   *pflag.ValueRequiredError
		invalid *pflag.InvalidValueError
		syntax  *pflag.InvalidSyntaxError
	)
	return errors.As(err, &usage) || errors.As(err, &missing) || errors.As(err, &value) || errors.As(err, &invalid) || errors.As(err, &syntax)
}

// ErrorDocument is the machine-readable form of an error. Only server errors have a code.
type ErrorDocument struct {
	Code      types.Code        `json:"code,omitempty"`
	Message   string            `json:"message"`
	Data      map[string]string `json:"data,omitempty"`
	Action    string            `json:"action,omitempty"`
	RequestID string            `json:"requestId,omitempty"`
	TaskID    string            `json:"taskId,omitempty"`
	// Causes are all errors of a task, if there are several. The first one is repeated above.
	Causes []types.Error `json:"causes,omitempty"`

	task *TaskError
}

// advisedError is an error with the action that the user should take next.
type advisedError = clierr.AdvisedError

func WithAction(err error, action string) error { return clierr.WithAction(err, action) }

// CauseOf returns the error with a code, from the server or from a check of our own, or nil.
func CauseOf(err error) *types.Error {
	if own, ok := errors.AsType[*model.Error](err); ok {
		return convert.To[*types.Error](own)
	}
	cause, _ := errors.AsType[*types.Error](err)
	return cause
}

func DescribeError(err error) ErrorDocument {
	d := ErrorDocument{Message: err.Error()}
	var refusal *client.ResponseError
	if errors.As(err, &refusal) {
		d.RequestID = refusal.RequestID
	}
	cause := CauseOf(err)
	switch {
	case errors.As(err, &d.task):
		d.TaskID = d.task.task.ID
		if len(d.task.Causes) > 0 {
			d.set(&d.task.Causes[0])
		}
		if len(d.task.Causes) > 1 {
			d.Causes = d.task.Causes
		}
	case cause != nil:
		context := strings.TrimSuffix(err.Error(), cause.Error()) // added by errors that wrap the server's
		d.set(cause)
		d.Message = context + d.Message
	case errors.Is(err, client.ErrFingerprint):
		d.Action = "if the server's CA was replaced on purpose, confirm the new one with \"pleiad target set\""
	}
	if advised, ok := errors.AsType[advisedError](err); ok && !errors.Is(err, client.ErrFingerprint) {
		d.Action = advised.Action
		for i := range d.Causes {
			d.Causes[i].Action = advised.Action
		}
	}
	return d
}

func (d *ErrorDocument) set(e *types.Error) {
	d.Code, d.Message, d.Data, d.Action = e.Code, e.Message, e.Data, e.Action
	switch e.Code {
	case types.CodeMissingAuthToken, types.CodeInvalidAuthToken, types.CodeExpiredAuthToken, types.CodeMalformedAuthToken:
		d.Action = "log in with \"pleiad target login\"" // the server's action is for programs that call the API
	}
}

// Write prints the error in human-readable form.
func (d *ErrorDocument) Write(w io.Writer) {
	if len(d.Causes) == 0 {
		WriteError(w, d.Code, d.Message, d.Action)
	}
	for _, cause := range d.Causes {
		WriteError(w, cause.Code, cause.Message, cause.Action)
	}
	if d.Code == types.CodeInternalError && d.RequestID != "" {
		fmt.Fprintf(w, "Request: %s\n", d.RequestID)
	}
	if d.task != nil {
		fmt.Fprintf(w, "Task: %s (%s)\n", d.task.task.ID, d.task.where())
		if d.task.hasLog() {
			fmt.Fprintf(w, "Log: \"pleiad task show %s\"\n", d.task.task.ID)
		}
	}
}

func WriteError(w io.Writer, code types.Code, message, action string) {
	if code == "" {
		fmt.Fprintf(w, "Error: %s\n", Printable(message))
	} else {
		fmt.Fprintf(w, "Error: %s (%s)\n", OneLine(message), code)
	}
	if action != "" {
		fmt.Fprintf(w, "Next: %s\n", Printable(strings.TrimSpace(action))) // it may end with a certificate to copy
	}
}

// WriteLogs prints the logs in an error's data, such as the end of a node's journal.
func WriteLogs(w io.Writer, e *types.Error) {
	for _, key := range slices.Sorted(maps.Keys(e.Data)) {
		if !isLog(key, e.Data[key]) {
			continue
		}
		fmt.Fprintf(w, "%s:\n", strings.ToUpper(key[:1])+key[1:])
		for line := range strings.SplitSeq(strings.TrimRight(Printable(e.Data[key]), "\n"), "\n") {
			fmt.Fprintf(w, "  | %s\n", line)
		}
	}
}

func isLog(key, value string) bool {
	return key == "log" && value != "" || strings.Contains(strings.TrimSpace(value), "\n")
}

// TaskError is a task that ended in state ERROR.
type TaskError struct {
	task   types.Task
	step   string // the step that failed; may be empty
	Causes []types.Error
}

func NewTaskError(task types.Task) *TaskError {
	e := &TaskError{task: task}
	for _, step := range task.Steps {
		if step.State == types.TaskError {
			if e.step == "" {
				e.step = step.Operation
			}
			e.Causes = append(e.Causes, step.Errors...)
		}
	}
	return e
}

func (e *TaskError) Error() string { return fmt.Sprintf("task %s failed: %s", e.task.ID, e.where()) }

// where names the operation and the step that failed.
func (e *TaskError) where() string {
	if e.step == "" {
		return e.task.Operation
	}
	return e.task.Operation + ", step " + e.step
}

func (e *TaskError) hasLog() bool {
	for _, cause := range e.Causes {
		for key, value := range cause.Data {
			if isLog(key, value) {
				return true
			}
		}
	}
	return false
}

// Unwrap returns the causes, so that callers can compare their codes.
func (e *TaskError) Unwrap() []error {
	errs := make([]error, len(e.Causes))
	for i := range e.Causes {
		errs[i] = &e.Causes[i]
	}
	return errs
}

// ErrUnhealthy only sets the exit code: the command has printed the problems.
var ErrUnhealthy = errors.New("a cluster has a problem")

// ErrDifferent means that "diff" has printed differences.
var ErrDifferent = errors.New("the files differ from the server")

// RemoteExit is the exit code of a command on a node, or of a cluster's client, which becomes that of pleiad.
type RemoteExit int

func (e RemoteExit) Error() string { return "the command ended with exit code " + strconv.Itoa(int(e)) }
