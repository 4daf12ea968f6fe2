package declared

import (
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/kind/shellcode"
)

// origin says where a definition comes from. An author hears of every mistake. An image must keep loading,
// and must keep its meaning: a script that reads differently would run again on the nodes.
type origin int

const (
	fromAuthor origin = iota
	fromImage
	// fromUnstampedImage is for the images of v0.5.0.
	fromUnstampedImage
)

// These are entries of a definition that no folder can have.
const (
	stampFile = "reader"
	filesFile = "files"
)

// Stamp marks a definition for an image, so that servers give it the meaning that Load does.
func Stamp(definition map[string]string) { definition[stampFile] = "2" }

// StampFiles adds the digest of a folder's other files to its definition. A Mend then does not apply to a
// folder in which only those were changed.
func StampFiles(definition, files map[string]string) { definition[filesFile] = Digest(files) }

func originOf(definition map[string]string) origin {
	if definition[stampFile] == "" {
		return fromUnstampedImage
	}
	return fromImage
}

// inherited matches the defaults that checkRole sees again in each role that uses them.
var inherited = regexp.MustCompile(`^defaults\.(group|workload|count)`)

func (o origin) refuses(objection yamlfile.Objection) bool {
	return o == fromAuthor || !objection.Advisory && !inherited.MatchString(objection.Path)
}

// apply notes the objections that count, and gives an earlier image's settings their meaning.
func (o origin) apply(l *loader) {
	for _, objection := range l.kind.source.Objections {
		if o.refuses(objection) {
			l.add(objection.Err)
		}
	}
	for i, s := range l.kind.spec.Settings {
		if o == fromUnstampedImage && s.Maximum != nil && *s.Maximum == 0 {
			l.kind.spec.Settings[i].Maximum = nil
		}
	}
}

var (
	scriptName   = regexp.MustCompile(`^(?:\./)?(scripts/\S+|[^\s/]+\.sh)$`)
	plainInclude = regexp.MustCompile(`^\s*(?:\.|source) +(?:\./)?(scripts/\S+)\s*$`)
	include      = regexp.MustCompile(`^\s*(?:\.|source)\s+["']?(?:\./)?(scripts/[^\s"';]+)["']?;?(?:\s+#.*)?\s*$`)
)

// scriptFile returns the file that the value of run names, or "" for code.
func (o origin) scriptFile(run string) string {
	if o != fromUnstampedImage {
		run = strings.TrimSpace(run)
	}
	return firstGroup(scriptName, run)
}

// includedFile returns the file that a line of a script includes, or "".
func (o origin) includedFile(line string) string {
	if o == fromUnstampedImage {
		return firstGroup(plainInclude, line)
	}
	return firstGroup(include, line)
}

// interpreter reads the first line of some code. isMain is true for the file that run names.
func (o origin) interpreter(code string, isMain bool) (shellcode.Interpreter, error) {
	if o != fromUnstampedImage {
		return shellcode.InterpreterOf(code)
	}
	first, _, _ := strings.Cut(code, "\n")
	return shellcode.Interpreter{Bash: isMain && strings.HasPrefix(first, "#!") && strings.HasSuffix(first, "bash")}, nil
}

func firstGroup(pattern *regexp.Regexp, text string) string {
	if found := pattern.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}
