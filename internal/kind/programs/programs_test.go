package programs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// watch runs the observation with stand-ins for some commands, and describes its result.
func watch(t *testing.T, commands map[string]string, needed ...Program) string {
	t.Helper()
	bin := t.TempDir()
	for name, script := range commands {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	argv := Watch(plan.Observation{Argv: []string{"echo", "/ 90"}}, needed).Argv
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
	out, err := cmd.Output()
	if err != nil || !strings.HasPrefix(string(out), "/ 90\n") {
		t.Fatalf("got %q, %v; want the output of the other command first", out, err)
	}
	return fmt.Sprint(Restarts(string(out)))
}

func TestServices(t *testing.T) {
	const words = `"Failed to start ContainerManager" err="no such cgroup"`
	for name, test := range map[string]struct {
		ago        []int
		exit, want string
	}{
		"healthy":         {want: "[]"},
		"two restarts":    {ago: []int{20, 10}, want: "[{kubelet 2 false " + words + "}]"},
		"slow loop":       {ago: []int{64, 47, 30}, want: "[{kubelet 3 true " + words + "}]"},
		"mended":          {ago: []int{134, 117, 100}, want: "[{kubelet 3 false " + words + "}]"},
		"rare crashes":    {ago: []int{9000, 4000, 1}, want: "[{kubelet 3 false " + words + "}]"},
		"short of memory": {ago: []int{9, 5, 1}, exit: "code=killed, status=9/KILL", want: "[{kubelet 3 true it was killed, as when memory runs out}]"},
	} {
		t.Run(name, func(t *testing.T) {
			restarts := "1.5 node systemd[1]: console-getty.service: Scheduled restart job, restart counter is at 1.\n"
			for i, ago := range test.ago {
				restarts += fmt.Sprintf("%d.5 node systemd[1]: kubelet.service: Scheduled restart job, restart counter is at %d.\n",
					time.Now().Unix()-int64(ago), i+1)
			}
			journal := fmt.Sprintf(`case $* in *ID=5eb0*) printf '%s' ;; *ID=98e3*) echo '%s' ;; *) printf '%s' ;; esac`,
				restarts, test.exit, "starting\nE0105 10:00:00.123456    4711 kubelet.go:1700] "+words+"\nflushing\n")

			if got := watch(t, map[string]string{"journalctl": journal}); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestStaticPods(t *testing.T) {
	type run struct{ began, ended int }
	for name, test := range map[string]struct {
		runs  []run
		pidof string
		want  string
	}{
		"healthy":           {[]run{{9000, 0}}, "true", "[]"},
		"after two reboots": {[]run{{9000, 5000}, {4900, 60}, {10, 0}}, "true", "[{etcd 2 false panic: run 1}]"},
		"during a reboot":   {[]run{{9000, 5000}, {4900, 3000}, {2900, 10}}, "false", "[{etcd 2 false panic: run 2}]"},
		"in its backoff":    {[]run{{500, 499}, {400, 399}, {200, 199}}, "false", "[{etcd 2 true panic: run 2}]"},
		"just started":      {[]run{{500, 499}, {400, 399}, {1, 0}}, "true", "[{etcd 2 true panic: run 1}]"},
		"mended":            {[]run{{500, 499}, {400, 399}, {100, 0}}, "true", "[{etcd 2 false panic: run 1}]"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			at := func(ago int) time.Time { return time.Now().Add(-time.Duration(ago) * time.Second) }
			for i, r := range test.runs {
				file, stamp := fmt.Sprintf("%s/%d.log", dir, i), at(r.began).Format(time.RFC3339Nano)
				text := fmt.Sprintf("%[1]s stderr F starting\n%[1]s stderr F panic: run %[2]d\n%[1]s stderr F goroutine 1\n", stamp, i)
				if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				if err := os.Chtimes(file, at(r.ended), at(r.ended)); err != nil {
					t.Fatal(err)
				}
			}

			got := watch(t, map[string]string{"journalctl": "", "pidof": test.pidof}, Program{Name: "etcd", Logs: dir + "/*.log"})
			if got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestLastWordsWithoutACause(t *testing.T) {
	const journal = `case $* in
*ID=5eb0*) echo "1.5 node systemd[1]: pool.service: Scheduled restart job, restart counter is at 1." ;;
*UNIT=pool.service) printf 'starting\nno file pool.ini\ncannot start\n' ;;
esac`
	if got, want := watch(t, map[string]string{"journalctl": journal}), "[{pool 1 false no file pool.ini; cannot start}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestLastWordsBeforeTheNextStart(t *testing.T) {
	const journal = `case $* in
*ID=5eb0*) echo "1.5 node systemd[1]: docker.service: Scheduled restart job, restart counter is at 1." ;;
*UNIT=docker.service) printf 'level=fatal msg="no live-restore"\nlevel=info msg="Starting up"\nlevel=info msg="Loading"\n' ;;
esac`
	if got, want := watch(t, map[string]string{"journalctl": journal}), `[{docker 1 false level=fatal msg="no live-restore"}]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestLastWordsHaveNoTimes(t *testing.T) {
	for line, want := range map[string]string{
		`2027-01-05 10:00:00.123 UTC [77] FATAL:  lock file is empty`:                               "FATAL:  lock file is empty",
		`time="2027-01-05T10:00:00Z" level=fatal msg="invalid database"`:                            `level=fatal msg="invalid database"`,
		`{"level":"fatal","ts":"2027-01-05T10:00:00Z","caller":"a.go:1","msg":"no","stacktrace":"x`: `{"level":"fatal","msg":"no"`,
	} {
		if got := tidy(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
