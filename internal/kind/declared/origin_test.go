package declared

import (
	"errors"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestScriptsAsAuthorsWriteThem(t *testing.T) {
	const ready, plain = "scripts/ready.sh", "ask() { true; }\nask $PLEIAD_ADDRESS"
	for _, tt := range []struct{ file, old, now, want string }{
		{ready, "/bin/sh", "/bin/bash -e", "bash set -e\n" + plain},
		{ready, "/bin/sh", "/bin/sh -l", "sh " + plain},
		{ready, "/bin/sh", "/bin/bash ", "bash " + plain},
		{ready, "/bin/sh", "/usr/bin/env -S bash -euo pipefail", "bash set -euo pipefail\n" + plain},
		{ready, "scripts/common.sh", "\t\"./scripts/common.sh\" # helpers", "sh " + plain},
		{ready, "ADDRESS", "ADDRESS # was $PLEIAD_IP", "sh " + plain + " # was $PLEIAD_IP"},
		{ready, "ADDRESS", "ADDRESS; cd /opt; scripts/start", "sh " + plain + "; cd /opt; scripts/start"},
		{"scripts/common.sh", "# Shared.", "#!/bin/bash -x", "bash " + plain},
		{specFile, "ready: ", "ready: |\n      ", "sh " + plain},
	} {
		k, err := Load(edited(small, tt.file, tt.old, tt.now))
		if err != nil {
			t.Errorf("%q: got %v, want no error", tt.now, err)
		} else if s := k.control().Ready; s.shell+" "+s.text != tt.want {
			t.Errorf("%q: got %s %q, want %q", tt.now, s.shell, s.text, tt.want)
		}
	}
}

func TestValuesAsAuthorsWriteThem(t *testing.T) {
	for _, edit := range [][2]string{
		{"default: hello", "type: Boolean, default: False"}, {"default: hello", "type: list, default: [a, b]"},
		{"[443]", "[443, 8600/UDP, All]"}, {"roles:", "conditions: [{type: A, cases: [{status: yes, reason: B}]}]\nroles:"}, {"templates/", "./templates/"}, {"votes: true", "flavor: {memoryGb: 4}"},
	} {
		if _, err := Load(edited(small, specFile, edit[0], edit[1])); err != nil {
			t.Errorf("%s: got %v, want no error", edit[1], err)
		}
	}
}

// TestStoredMistakesStillLoad has definitions that v0.5.0 put into images.
func TestStoredMistakesStillLoad(t *testing.T) {
	const ready = "scripts/ready.sh"
	for _, tt := range []struct{ file, old, now, want string }{
		{ready, "/bin/sh", "/usr/bin/perl", "scripts/ready.sh:1: scripts run in sh or bash"},
		{ready, "scripts/common.sh", `"$(dirname "$0")/common.sh"`, "scripts/ready.sh:3: nodes do not have"},
		{ready, "ask ", "a=(1); ask ", "start the script with #!/bin/bash"},
		{specFile, ready, ready + " --verbose", "kind.yaml:12: roles.0.ready: nodes do not have"},
		{specFile, ready, "bash " + ready, "nodes do not have"},
		{specFile, ready, "script/ready.sh", "nodes do not have"},
		{specFile, ready, "psql <" + ready, "nodes do not have"},
		{specFile, ready, "psql --file=" + ready, "nodes do not have"},
		{specFile, ready, "bash -e scripts/absent.sh", "nodes do not have"},
		{ready, "/bin/sh", "/bin/sh -eo pipefail", "sh does not have all options"},
		{specFile, ready, "if true", "kind.yaml:12: roles.0.ready: syntax error"},
		{specFile, ready, "! failed", "kind.yaml:12: a value that starts with !"},
		{specFile, "roles:", "description: " + strings.Repeat("x", 1025) + "\nroles:", "the limit is 1024"},
		{specFile, "roles:", "defaults: {group: unused}\nroles:", "defaults.group: must be"},
		{specFile, "minimum: 1, maximum: 9", "minimum: -9, maximum: 0", "must be an integer from -9 to 0"},
	} {
		definition := edited(small, tt.file, tt.old, tt.now)
		k, err := Load(definition)
		if err == nil {
			err = mistakesOf(k)
		}
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%.40s: got %v for an author, want %s", tt.now, err, tt.want)
		}
		if _, err := new(Library).Of(&model.NodeImage{Definition: definition}); err != nil {
			t.Errorf("%.40s: got %v for an image, want no error", tt.now, err)
		}
	}
}

func mistakesOf(k *Kind) (err error) {
	for _, r := range Lint(k, nil) {
		if r.Certain {
			err = errors.Join(err, r.Err)
		}
	}
	return err
}

func TestWorkingScriptsAreNotRefused(t *testing.T) {
	for _, code := range []string{
		"declare -A m; m[a.b]=1", "echo $((1 $op 2))", "ctl() { bin/ctl; }; cd /opt; ctl", "cd /opt\n. './scripts/env.sh'",
		"ping ${PLEIAD_SUBJECT_ADDRESS:-a}", "echo see scripts/common.sh", `sh -c 'ping "$0"' a`,
	} {
		definition := edited(small, specFile, "votes: true", "services: [php8.2-fpm]")
		definition["scripts/ready.sh"] = "#!/bin/bash\n" + code
		if err := mistakesOf(mustLoad(definition)); err != nil {
			t.Errorf("%s: got %v, want no mistake", code, err)
		}
	}
}
