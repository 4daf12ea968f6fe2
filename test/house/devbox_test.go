package house

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// TestDevboxScript runs hack/devbox with stand-ins that print how they were called.
func TestDevboxScript(t *testing.T) {
	files := map[string]string{
		"hack/install":           "#!/bin/sh\n",
		"bin/id":                 "#!/bin/sh\necho 0\n",
		"bin/pleiad":             "#!/bin/sh\necho \"pleiad $*\"\n",
		"bin/curl":               "#!/bin/sh\necho 200; echo \"$ANSWER\"\n",
		"bin/make":               "#!/bin/sh\necho \"make $*\"; case \"$BROKEN $*\" in yes*--from*) exit 2; esac\n",
		"kinds/mesos/kind.yaml":  "",
		"kinds/valkey/kind.yaml": "",
		"My Kind/kind.yaml":      "",
	}
	for _, name := range []string{"hack/devbox", "nodeimage/kubernetes/upstream.yaml"} {
		text, err := os.ReadFile(filepath.Join(root(t), name))
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}

	dir := t.TempDir()
	writeFiles(t, dir, files)

	for _, c := range []struct {
		variables []string
		want      string
		fails     bool
	}{
		{[]string{"KIND=Valkey"}, `^Building .* minutes .*--image dist/valkey.tar --cluster valkey\n.*\n  make devbox\n$`, false},
		{[]string{"KIND=valkey", "DEVBOX_FLAGS=--port 1 --cluster c"}, `make devbox DEVBOX_FLAGS='--port 1'\n$`, false},
		{[]string{"KIND=./My Kind/"}, `--image dist/my-kind.tar --cluster my-kind\n`, false},
		{[]string{"KIND=redis"}, `^[^\n]*no kind "redis".*kubernetes, mesos, valkey, or [^\n]*\n$`, true},
		{[]string{"KIND=mesos"}, `^[^\n]*no package "mesos".*MESOS=[^\n]*\n$`, true},
		{[]string{"FROM=sauce"}, `^[^\n]*source or upstream\n$`, true},
		{[]string{"ANSWER=401"}, `^Downloading [^\n]* minutes .*--from upstream.*-upstream.tar --cluster demo\n$`, false},
		{[]string{"ANSWER=000"}, `^Compiling [^\n]* do not answer[^\n]* minutes .*--image dist/kubernetes-v1.tar --cluster demo\n$`, false},
		{[]string{"ANSWER=200", "BROKEN=yes"}, `^Downloading .*\nCompiling [^\n]* has failed.*--image dist/kubernetes-v1.tar`, false},
		{[]string{"FROM=upstream", "BROKEN=yes"}, `--from upstream\n$`, true},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", filepath.Join(dir, "hack", "devbox"), "v1")
		cmd.Env = append(c.variables, "PATH="+filepath.Join(dir, "bin")+":"+os.Getenv("PATH"))

		out, err := cmd.CombinedOutput()
		if (err != nil) != c.fails || !regexp.MustCompile("(?s)"+c.want).Match(out) {
			t.Errorf("%v: got %v and\n%s\nwant failure=%t and %s", c.variables, err, out, c.fails, c.want)
		}
	}
}
