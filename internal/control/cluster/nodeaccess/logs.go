package nodeaccess

import (
	"context"
	_ "embed"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/base/logtext"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
)

var (
	//go:embed journal.sh
	journalScript string
	//go:embed files.sh
	filesScript string
)

const (
	// exitUnknownUnit is an exit code of journal.sh.
	exitUnknownUnit = 64
	// maxComplaint limits what an error quotes from a node, in bytes.
	maxComplaint = 2 << 10
)

// unitName allows the names of systemd's units, and patterns for them.
var unitName = regexp.MustCompile(`^[\w*][\w*@.:\\-]{0,255}$`)

// Logs passes the end of a node's log to emit, in whole lines without secrets. The first call of emit, whose
// text may be empty, says that the log exists.
func (s *Service) Logs(ctx context.Context, clusterID, node string, q model.NodeLogQuery, emit func(string) error) error {
	if q.Unit != "" && !unitName.MatchString(q.Unit) {
		return model.Errorf(model.CodeInvalidQueryParams, "unit: %q is not the name of a service", model.Clip(q.Unit)).
			WithAction("name one service, such as pleiad-agent, or none for the whole journal")
	}
	in, n, err := s.find(clusterID, node)
	if err != nil {
		return err
	}
	r := reader{Service: s, node: n, files: in.Services[n.VM.ID].LogFiles, secrets: newSecrets(s.Store, in.View)}
	return r.readLog(ctx, q, emit)
}

// reader reads from one node. It is not safe for concurrent use.
type reader struct {
	*Service
	node    kind.Node
	files   map[string]string
	secrets *secrets
}

func (r reader) readLog(ctx context.Context, q model.NodeLogQuery, emit func(string) error) error {
	var lines logtext.Lines
	count := model.DefaultLogLines
	if q.SinceTime != 0 {
		lines.Since, count = time.UnixMilli(q.SinceTime), model.MaxLogLines
	}
	if q.Lines != 0 {
		count = q.Lines
	}
	script, source, follow := journalScript, q.Unit, ""
	if pattern, found := r.files[strings.ToLower(q.Unit)]; found {
		script, source = filesScript, pattern
	}
	if q.Follow {
		follow = "yes"
	}
	exitCode, complaint, err := r.run(ctx, []string{"sh", "-c", script, "sh", strconv.Itoa(count), follow, source}, &lines, emit)
	switch {
	case err != nil || exitCode == 0:
		return err
	case exitCode == exitUnknownUnit:
		return r.unknownUnit(q.Unit, strings.Fields(complaint))
	}
	return model.Errorf(model.CodeNodeStepFailed, "node %s cannot read the log (exit code %d): %s", r.node.VM.Name, exitCode, strings.TrimSpace(complaint)).
		WithAction("try another log; an owner can look closer with 'pleiad node shell %s'", r.node.VM.Name)
}

func (r reader) unknownUnit(unit string, known []string) error {
	known = slices.AppendSeq(known, maps.Keys(r.files))
	slices.Sort(known)
	e := model.Errorf(model.CodeNotFound, "node %s has no service %q", r.node.VM.Name, model.Clip(unit))
	if closest, found := input.Closest(unit, known); found {
		return e.WithAction("did you mean %s?", closest)
	}
	return e.WithAction("choose one of %s", strings.Join(known, ", "))
}

// run passes a program's output to emit, and returns the start of its standard error. It masks both.
func (r reader) run(ctx context.Context, argv []string, lines *logtext.Lines, emit func(string) error) (exitCode int, complaint string, _ error) {
	conn, err := r.connect(ctx, r.node)
	if err != nil {
		return 0, "", err
	}
	masked := func(text string, use func(string) error) error {
		m, err := r.secrets.masker()
		if err != nil {
			return err
		}
		return use(m.Text(text))
	}
	var stderr logtext.Lines
	complain := func(text string) error {
		complaint = model.ClipBytes(complaint+text, maxComplaint)
		return nil
	}
	end, err := conn.Run(ctx, call.Request{Argv: argv}, nil, func(f call.Frame) error {
		if len(f.Stderr) > 0 {
			return masked(stderr.Add(f.Stderr), complain)
		}
		return masked(lines.Add(f.Data), emit)
	})
	if last := lines.End(); err == nil && last != "" {
		err = masked(last, emit)
	}
	return end.ExitCode, complaint, failureOf(r.node, end, err)
}
