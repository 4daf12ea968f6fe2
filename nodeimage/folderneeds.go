package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
)

// remedies say how a folder gets what it needs.
var remedies = map[string]string{
	declared.NeedUnit:    "add its package to recipe.yaml, or its file to files/etc/systemd/system/",
	declared.NeedUser:    "add it to users in recipe.yaml",
	declared.NeedProgram: "add its package to recipe.yaml",
}

// checkNeeds looks for the kind's units, users and programs in the system at root. It only warns of those
// that a cluster may do without.
func (f *kindFolder) checkNeeds(ctx context.Context, root string) (warnings []string, _ error) {
	needs := declared.Needs(f.kind)
	needs = append(needs, f.needsOfUnits(needs)...)
	provided := append(f.shellFunctions(), path.Base(agentPath)) // the payloads add the agent
	var list strings.Builder
	for _, n := range needs {
		if n.Type != declared.NeedProgram || !slices.Contains(provided, path.Base(n.Name)) {
			fmt.Fprintln(&list, n.Type, n.Name)
		}
	}
	scripts, err := folderScripts()
	if err != nil {
		return nil, err
	}
	output, err := command{name: "chroot", args: []string{root, "/bin/sh", "-c", scripts["missing.sh"]}, stdin: strings.NewReader(list.String())}.output(ctx)
	if err != nil {
		return nil, err
	}
	missing, problems := strings.Split(output, "\n"), map[bool][]string{}
	for _, n := range needs {
		problem := n.At(fmt.Sprintf("the image has no %s %s; correct the name, or %s", n.Type, n.Name, remedies[n.Type])).Error()
		if slices.Contains(missing, n.Type+" "+n.Name) && !slices.Contains(problems[n.Certain], problem) {
			problems[n.Certain] = append(problems[n.Certain], problem)
		}
	}
	if certain := problems[true]; len(certain) > 0 {
		return nil, errors.New(strings.Join(certain, "\n"))
	}
	for _, remark := range declared.Lint(f.kind, nil) { // only warnings, because a kind can work in spite of them
		if remark.Certain {
			warnings = append(warnings, remark.Err.Error())
		}
	}
	return append(warnings, problems[false]...), nil
}

var shellFunction = regexp.MustCompile(`(?m)^(?:function +)?([\w-]+) *\(\)`)

// shellFunctions returns the functions in the folder's files, which scripts can read on a node.
func (f *kindFolder) shellFunctions() (names []string) {
	for _, content := range f.Files {
		for _, found := range shellFunction.FindAllStringSubmatch(content[:min(len(content), int(userfile.Small))], -1) {
			names = append(names, found[1])
		}
	}
	return names
}

var unitLine = regexp.MustCompile(`^(?:User=([a-z_][\w-]*)|ExecStart(?:Pre|Post)?=\+?(/(?:usr|opt|s?bin)/[\w./+-]+))(?:\s|$)`)

// needsOfUnits returns the users and programs in the folder's own files for the units that every cluster starts.
func (f *kindFolder) needsOfUnits(known []declared.Need) (needs []declared.Need) {
	for _, name := range slices.Sorted(maps.Keys(f.Files)) {
		describes := func(n declared.Need) bool {
			return n.Type == declared.NeedUnit && n.Certain && (path.Base(name) == n.Name || path.Base(path.Dir(name)) == n.Name+".d")
		}
		if !slices.ContainsFunc(known, describes) {
			continue
		}
		for i, line := range strings.Split(f.Files[name], "\n") {
			at := func(problem string) error { return fmt.Errorf("files/%s:%d: %s", name, i+1, problem) }
			switch found := unitLine.FindStringSubmatch(line); {
			case found == nil:
			case found[1] != "" && !strings.Contains(f.Files[name], "DynamicUser"):
				needs = append(needs, declared.Need{Type: declared.NeedUser, Name: found[1], Certain: true, At: at})
			case found[2] != "" && !f.mentions(found[2]):
				needs = append(needs, declared.Need{Type: declared.NeedProgram, Name: found[2], Certain: true, At: at})
			}
		}
	}
	return needs
}

// mentions reports whether the definition names a path, and so may write it on a node.
func (f *kindFolder) mentions(file string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(f.definition)), func(text string) bool { return strings.Contains(text, file) })
}
