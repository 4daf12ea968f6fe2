package declared

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/shellcode"
)

// Types of needs.
const (
	NeedUnit    = "unit"
	NeedUser    = "user"
	NeedProgram = "program"
)

// Need is something that a kind expects in its image.
type Need struct {
	Type, Name string
	// Certain is set if no cluster with the default roles can work without it.
	Certain bool
	// At returns an error about the place that names it.
	At func(problem string) error
}

// installs matches a script that adds to what the image has.
var installs = regexp.MustCompile(`apt(-get)? .*install|dpkg (-i|--install)|useradd|adduser`)

// createsFile matches the part of a line that may name a new file.
var createsFile = regexp.MustCompile(`(>|\b(ln|cp|mv|install|chmod|tee) ).*`)

// Needs lists the units, users and programs that a kind uses, and does not write itself.
func Needs(k *Kind) (needs []Need) {
	var written []string
	for i := range k.spec.Roles {
		r := &k.spec.Roles[i]
		needs, written = append(needs, r.needs()...), slices.AppendSeq(written, maps.Keys(r.Files))
	}
	var code string
	for _, s := range k.scripts {
		needs, code = append(needs, programsOf(k, s)...), code+s.text+"\n"
	}
	complete, created := !installs.MatchString(code), strings.Join(createsFile.FindAllString(code, -1), "\n")
	for i, n := range needs {
		mayBeCreated := n.Type != NeedUser && strings.Contains(created, "/"+path.Base(n.Name))
		needs[i].Certain = n.Certain && complete && !mayBeCreated
	}
	return slices.DeleteFunc(needs, func(n Need) bool {
		name := instance.ReplaceAllString(path.Base(n.Name), "@.")
		return n.Type != NeedUser && slices.ContainsFunc(written, func(file string) bool { return path.Base(file) == name })
	})
}

// instance matches the part of a unit's name that its file does not have.
var instance = regexp.MustCompile(`@.*\.`)

func (r *role) needs() (needs []Need) {
	add := func(needType, name, path string, always bool) {
		if name != "" {
			needs = append(needs, Need{needType, name, always && *r.Count > 0, func(problem string) error { return r.kind.source.Errorf(path, "%s", problem) }})
		}
	}
	// A role's lists start with those of the defaults.
	item := func(key string, i, inherited int) string {
		if i < inherited {
			return fmt.Sprint("defaults.", key, ".", i)
		}
		return r.pathOf(fmt.Sprint(key, ".", i-inherited))
	}
	defaults := r.kind.spec.Defaults
	for i, s := range r.Services {
		add(NeedUnit, unitFile(s.Unit), item("services", i, len(defaults.Services)), s.When == "")
	}
	for i, c := range r.Certificates {
		add(NeedUser, c.Owner, item("certificates", i, len(defaults.Certificates)), true)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Files)) {
		add(NeedUser, r.Files[name].Owner, r.pathOf("files."+name), r.Files[name].When == "")
	}
	if r.Disk != nil {
		add(NeedUser, r.Disk.Owner, r.pathOf("disk.owner"), true)
	}
	for _, unit := range r.kind.spec.Egress.Services {
		add(NeedUnit, unitFile(unit), "egress.services", false)
	}
	return needs
}

// findsItsOwn matches a script that may get programs or functions from elsewhere, or can do without some.
var findsItsOwn = regexp.MustCompile(`(?m)\bPATH=|^\s*(\.|source) |\b(command -v|which|type|-x) `)

func programsOf(k *Kind, s *script) (needs []Need) {
	runs := k.spec.firstRole(func(r *role) bool {
		return *r.Count > 0 && slices.Contains(slices.Collect(maps.Values(maps.Collect(r.all()))), s)
	}) != nil
	certain, bash := runs && !findsItsOwn.MatchString(s.text), s.shell == "bash"
	inWhole := shellcode.Programs(s.text, bash) // one fragment does not know the functions of another
	for _, f := range s.fragments {
		for _, c := range shellcode.Programs(f.code, bash) {
			if slices.ContainsFunc(inWhole, func(other shellcode.Command) bool { return other.Words[0] == c.Words[0] }) {
				needs = append(needs, Need{NeedProgram, c.Words[0], certain && c.Certain, func(problem string) error { return k.errorIn(s, f, c.Line, problem) }})
			}
		}
	}
	return needs
}

// unitFile completes a name as systemctl does, also if it has a dot.
func unitFile(name string) string {
	if unitType.MatchString(name) {
		return name
	}
	return name + ".service"
}
