package operation

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// Class groups the operations that have the same conflicts.
type Class string

// Values of Class.
const (
	Creation   Class = "creation"
	Resize     Class = "resize"
	Upgrade    Class = "upgrade"
	Change     Class = "change"
	Restart    Class = "restart"
	Action     Class = "action"
	Rotation   Class = "rotation"
	Check      Class = "check"
	Backup     Class = "backup"
	Test       Class = "test"
	Restore    Class = "restore"
	Resume     Class = "resume"
	Undo       Class = "undo"
	Deletion   Class = "deletion"
	Background Class = "background"
)

// Verdict is what happens to a new operation while another one runs.
type Verdict string

// Values of Verdict.
const (
	// Refuse changes nothing.
	Refuse Verdict = "refused"
	// Supersede ends the running task with an error.
	Supersede Verdict = "ends it"
	// Wait admits the operation. The two then take turns with the nodes, as the budget of package lifecycle allows.
	Wait Verdict = "takes turns"
	// Run admits the operation, because the two do not disturb each other.
	Run Verdict = "runs"
)

// Columns are the classes that can begin during another operation. A creation cannot, and a cancellation is
// about the running operation itself.
var Columns = []Class{Resize, Upgrade, Change, Restart, Action, Rotation, Check, Backup, Test, Restore, Resume, Deletion, Background}

// conflicts has a row for each class that can be running, with a verdict for each of Columns.
var conflicts = func() map[Class][]Verdict {
	const no, end, wait, run = Refuse, Supersede, Wait, Run

	return map[Class][]Verdict{
		Creation:   {no, no, no, no, no, no, no, no, no, no, no, end, wait},
		Resize:     {end, no, no, no, no, no, no, wait, no, end, no, end, wait},
		Upgrade:    {no, end, no, no, no, no, no, wait, no, end, no, end, wait},
		Change:     {no, no, no, no, no, no, no, wait, no, end, no, end, wait},
		Restart:    {no, no, no, no, no, no, no, run, no, wait, wait, end, wait},
		Action:     {no, no, no, no, no, no, no, run, no, end, end, end, wait},
		Rotation:   {wait, wait, wait, wait, wait, no, run, wait, run, wait, wait, end, wait},
		Check:      {end, end, end, run, run, run, no, run, run, end, end, end, run},
		Backup:     {wait, wait, wait, wait, run, wait, run, no, run, wait, wait, wait, wait},
		Test:       {end, end, end, end, end, run, run, run, no, end, end, end, run},
		Restore:    {no, no, no, no, no, no, no, no, no, end, no, end, wait},
		Resume:     {no, no, no, no, no, no, no, wait, no, end, no, end, wait},
		Undo:       {end, end, no, no, no, no, no, wait, no, end, no, end, wait},
		Deletion:   {no, no, no, no, no, no, no, no, no, no, no, no, no},
		Background: {wait, wait, wait, wait, wait, wait, run, wait, run, wait, wait, end, wait},
	}
}()

// Between returns the verdict for a new operation of one of Columns. It is empty if the table has none.
func Between(running, next Class) Verdict {
	if i := slices.Index(Columns, next); 0 <= i && i < len(conflicts[running]) {
		return conflicts[running][i]
	}
	return ""
}

// Admit refuses an operation that conflicts with a running one. running is the result of [Running].
func Admit(cl *model.Cluster, running []model.ClusterOperation, name string) error {
	next := Named(name)
	for _, r := range running {
		if Between(Named(r.Operation).Class, next.Class) == Refuse {
			return refusal(cl, r, next)
		}
	}
	return nil
}

func refusal(cl *model.Cluster, running model.ClusterOperation, next Operation) error {
	err := model.Errorf(model.CodeStateError, "cluster %s is busy with its %s, so the %s cannot begin", cl.Name, running, next.Title).
		With("id", cl.ID).With("kind", "cluster").With("state", string(cl.State)).
		With("operation", next.Name).With("running", running.Operation)

	switch op := Named(running.Operation); {
	case running.TaskID == "":
		return err.WithAction("wait until 'pleiad cluster show %s' no longer lists it", cl.Name)
	case op.Class == Deletion:
		err.Message = "cluster " + cl.Name + " is being deleted"
		return err.WithAction("follow it with 'pleiad task monitor %s'", running.TaskID)
	case op.Cancel != "" && op.Class != Creation: // canceling a creation would not help
		return err.WithAction("wait with 'pleiad task monitor %[1]s', or cancel it with 'pleiad task cancel %[1]s'", running.TaskID)
	}
	return err.WithAction("wait with 'pleiad task monitor %s'", running.TaskID)
}
