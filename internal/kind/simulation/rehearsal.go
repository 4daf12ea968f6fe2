package simulation

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Rehearsal takes a kind through the lifecycle of a cluster. All steps of the nodes succeed, so it
// finds mistakes in templates and decisions, but none in what scripts do.
type Rehearsal struct {
	Kind kind.Kind
	// Invitation is what the leader prints in the step "tokens".
	Invitation string
	// StartsOver reports whether a role with so many nodes survives the loss of all. It may be nil.
	StartsOver func(role string, count int) bool
	// CheckEnvironment refuses the settings for a user's client. It may be nil.
	CheckEnvironment func(model.ClientEnvironment) error
	// Watch sees each step that a node of a role does. It may be nil.
	Watch func(role string, s plan.Step)
}

// Stage is a part of the lifecycle that has been played.
type Stage struct {
	Name string `json:"name"`
	// Skipped is set if the stage does not apply to the kind. Result then says why.
	Skipped bool   `json:"skipped,omitempty"`
	Result  string `json:"result"`
}

// skipped is the error of a stage that does not apply.
type skipped string

func (s skipped) Error() string { return string(s) }

// Stages plays one stage after another, and ends with the first that fails.
func (r Rehearsal) Stages() iter.Seq2[Stage, error] {
	return func(yield func(Stage, error) bool) {
		play := func(name string, stage func() (string, error)) bool {
			result, err := stage()
			if why, ok := err.(skipped); ok { //nolint:errorlint // stages return it unwrapped
				return yield(Stage{Name: name, Skipped: true, Result: string(why)}, nil)
			}
			return yield(Stage{Name: name, Result: result}, err) && err == nil
		}
		described := kind.Describe(r.Kind)
		full := fullShape(described)
		for _, v := range variants(described) {
			if v.String() == full.String() {
				continue
			}
			if !play("create", func() (string, error) { return r.tryVariant(v) }) {
				return
			}
		}
		c := &cluster{Rehearsal: r, described: described}
		for _, stage := range []struct {
			name string
			play func() (string, error)
		}{
			{"create", func() (string, error) { return c.create(full, nil) }},
			{"connect", c.connect},
			{"grow", c.grow},
			{"lose a voter", func() (string, error) { return c.lose(model.GroupControlPlane, model.GroupService) }},
			{"lose a worker", func() (string, error) { return c.lose(model.GroupWorkers, model.GroupExtra) }},
			{"upgrade", c.upgrade},
			{"renew certificates", c.renew},
			{"back up", c.backUp},
			{"restore", c.restore},
			{"copy from a backup", c.copy},
			{"lose the quorum", c.revive},
			{"lose all voters", c.rebuild},
			{"shrink", c.shrink},
		} {
			if !play(stage.name, stage.play) {
				return
			}
		}
	}
}

// tryVariant creates a cluster and connects to it, because settings also reach users' files.
func (r Rehearsal) tryVariant(v shape) (string, error) {
	c := &cluster{Rehearsal: r, described: kind.Describe(r.Kind)}
	result, err := c.create(v, nil)
	if err == nil {
		_, err = c.connect()
	}
	return result, err
}

// shape is what a user chooses for a new cluster.
type shape struct {
	// counts are by role. Other roles have their default.
	counts   map[string]int
	settings map[string]string
}

func (s shape) String() string {
	var words []string
	for _, role := range slices.Sorted(maps.Keys(s.counts)) {
		words = append(words, fmt.Sprintf("--role %s=%d", role, s.counts[role]))
	}
	for _, name := range slices.Sorted(maps.Keys(s.settings)) {
		words = append(words, fmt.Sprintf("--set %s=%s", name, s.settings[name]))
	}
	return cmp.Or(strings.Join(words, " "), "with the defaults")
}

// variants returns the default cluster, and those that differ from it in the size of a quorum or in
// one setting.
func variants(k model.ClusterKind) []shape {
	all := []shape{{}}
	withEveryRole := map[string]int{} // so that a setting reaches all templates
	for _, role := range k.Roles {
		if role.DefaultCount == 0 {
			withEveryRole[role.Name] = above(role, 0)
		}
		for _, count := range role.Counts {
			if hasLeader(role) && count != role.DefaultCount {
				all = append(all, shape{counts: map[string]int{role.Name: count}})
			}
		}
	}
	for _, setting := range k.Settings {
		values := setting.Choices
		if setting.Type == "boolean" {
			values = []string{"true", "false"}
		}
		for _, value := range values {
			if value != setting.Default {
				all = append(all, shape{counts: withEveryRole, settings: map[string]string{setting.Name: value}})
			}
		}
	}
	return all
}

// fullShape returns the smallest cluster that has all roles and options.
func fullShape(k model.ClusterKind) shape {
	s := shape{counts: map[string]int{}, settings: map[string]string{}}
	for _, role := range k.Roles {
		s.counts[role.Name] = above(role, 0)
	}
	for _, setting := range k.Settings {
		if setting.Type == "boolean" {
			s.settings[setting.Name] = strconv.FormatBool(true)
		}
	}
	return s
}

func hasLeader(role model.NodeRole) bool {
	return role.Group == model.GroupControlPlane || role.Group == model.GroupService
}

// above returns the next number of nodes that a role allows, or count if there is none.
func above(role model.NodeRole, count int) int {
	if len(role.Counts) == 0 {
		return count + 1
	}
	for _, allowed := range slices.Sorted(slices.Values(role.Counts)) {
		if allowed > count {
			return allowed
		}
	}
	return count
}

// fewest returns the smallest number of nodes that a role allows.
func fewest(role model.NodeRole) int {
	switch {
	case len(role.Counts) > 0:
		return slices.Min(role.Counts)
	case hasLeader(role):
		return 1
	}
	return 0
}
