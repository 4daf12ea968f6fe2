package files

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// These tests use the command line as people do.

// newTwoProjectSite has a VM named box in acme/web and in acme/lab, where ada has no role.
func newTwoProjectSite(t *testing.T) *site {
	box := vm("box", "flavor: small")
	s := newSite(t, "{kind: Project, name: lab, tenant: acme, limits: {vm.memory: 2 GB, persistent-disk.capacity: 1 GB}}",
		box, strings.Replace(box, "acme/web", "acme/lab", 1), cluster("shop", "workers: 1, flavor: small"), disk("data", 5))
	s.run(0, "target set "+s.server.URL+" --fingerprint "+s.env["PLEIAD_FINGERPRINT"])
	s.run(0, "project set acme/web")
	return s
}

func TestListsShowNames(t *testing.T) {
	s := newTwoProjectSite(t)
	id := s.idOf("shop")

	s.run(0, "cluster list", "shop", controltest.Version, "2/2", "!"+id)
	s.run(0, "cluster list -o wide", id)
	s.run(0, "vm list", "Address", "100.64.", "small", "  shop  ", "!"+id)
	s.run(0, "vm show box", "Image:       k8s")
	s.run(0, "host list", "east", "sim", "/64 GiB")
	s.run(0, "disk list", "5 GB")
	s.run(0, "project list", "vm.memory 2/2 GB")
	s.run(1, "cluster show shpo", `did you mean "shop"?`)

	s.run(0, "vm create box --flavor small --image k8s --boot-disk-flavor root")
	s.run(0, "vm list", "ID  ") // the names no longer tell them apart
}

func TestListsCoverAllProjectsThatAUserMaySee(t *testing.T) {
	s := newTwoProjectSite(t)
	s.run(0, "vm list -A", "acme/lab  box", "acme/web  box", "!ID  ")
	s.run(0, "vm list --project acme/lab", "box", "!shop")
	s.run(2, "vm list -A --project lab", "excludes")
	s.run(2, "vm list --project acme/lab --tenant other", "names the tenant")
	s.as("ada").run(0, "vm list -A", "acme/web  box", "!lab")
	s.as("nobody").run(0, "cluster list -A", "Total: 0")

	var all []model.VM
	if err := json.Unmarshal([]byte(s.run(0, "vm list -A -o json")), &all); err != nil || len(all) != 4 {
		t.Errorf("got %d VMs and %v, want 4", len(all), err)
	}
}

func TestTasksAreFoundByTheEndOfTheirID(t *testing.T) {
	s := newTwoProjectSite(t)
	s.run(0, "vm stop box")

	newest := strings.Fields(strings.Split(s.run(0, "task list"), "\n")[1])
	if newest[1] != "STOP_VM" || newest[2] != "box" {
		t.Fatalf("got %q first, want the latest task with its object", newest)
	}
	s.run(0, "task show "+newest[0], "STOP_VM")
	s.run(1, "task show 00000000", "TaskNotFound")
}

func TestStatusSaysWhatNeedsAttention(t *testing.T) {
	s := newTwoProjectSite(t)
	s.run(0, "status", "1 cluster and 2 VMs in 2 projects, and 1 host", "Nothing is wrong", "quota in acme/lab: 100% of vm.memory")

	s.Fleet.Host("h1").SetDown(true)
	defer s.Fleet.Host("h1").SetDown(false)
	s.run(0, "host provision h1")
	controltest.Await(s.World, store.Hosts, "the host to be unreachable", func() bool {
		return strings.Contains(s.run(0, "host list"), "Not healthy")
	})

	s.run(4, "status", "host h1: DOWN", "Next: pleiad vm show box --project acme/lab")
	s.run(4, "-n status", "problem\thost\t\th1\t")
	s.as("ada").run(4, "status", "VM box in acme/web", "!acme/lab", "!host h1:")
	s.as("nobody").run(0, "status", "0 clusters")
}

func TestWatchPrintsChanges(t *testing.T) {
	s := newTwoProjectSite(t)
	ctx, stop := context.WithTimeout(t.Context(), 4*controltest.Timeout)
	defer stop()

	read, write := io.Pipe()
	ended := make(chan int, 1)
	go func() {
		env := cli.Env{Stdout: write, Stderr: write, Getenv: func(name string) string { return s.env[name] }}
		ended <- cli.Run(ctx, env, []string{"vm", "list", "--watch"})
		_ = write.Close()
	}()

	lines := bufio.NewScanner(read)
	await := func(pattern string) {
		for lines.Scan() {
			if regexp.MustCompile(pattern).MatchString(lines.Text()) {
				return
			}
		}
		t.Fatalf("the output ended without %q", pattern)
	}
	await(`^box +STARTED`)
	s.run(0, "vm stop box")
	await(`^box +STOPPED`)

	stop()
	_, _ = io.Copy(io.Discard, read)
	if code := <-ended; code != 0 {
		t.Errorf("got exit code %d, want 0", code)
	}
}

// newShopSite has a database whose type describes its client, its logins and a further port.
func newShopSite(t *testing.T) *site {
	s := newSite(t)
	definition := strings.NewReplacer("type: DB", "type: POSTGRESQL\ntitle: Tables",
		"port: 5432}", "port: 5432, otherPorts: [{name: connection pool, port: 6432}]}", "sizeGb: 1}", "sizeGb: 20}",
	).Replace(string(must(os.ReadFile("testdata/kind.yaml")))) + `  loginRoles: [{name: writer, description: Writes.}]
  loginPath: /app?tls=on
  client: {command: [echo, $DB_URL], defaultArguments: [hello]}
`
	s.write("images/tables", string(must(io.ReadAll(controltest.KindImage(t, "POSTGRESQL", "v1.0.0", definition)))))
	s.run(0, "image create DIR/images/tables --name tables")
	s.run(0, "deployment enable-cluster-type --type pg --image-id tables")
	s.run(0, "cluster create db --type postgres --vm-flavor small", "!Warning", "To use it, run: pleiad cluster connect db")
	return s
}

func TestDatabaseIsShownInItsOwnWords(t *testing.T) {
	s := newShopSite(t)
	s.run(0, "cluster show db", "Tables v1.0.0", "HEALTHY", "pleiad cluster connect db", "Connection pool:", ":6432",
		"1 server of flavor small: 1 CPU, 2048 MB memory, 20 GB data disk", "every 1h", "nothing yet", "!Worker", "!Control plane")

	s.run(0, "cluster backup schedule db --off")
	s.run(0, "cluster show db", `off; run "pleiad cluster backup schedule db --on"`)

	if login := s.run(0, "cluster login create db shop"); !regexp.MustCompile(`tcp://app_shop_\w+:\w+@[\d.]+:5432/app\?tls=on\n`).MatchString(login) {
		t.Errorf("got %q, want a URL with the user, the password and the type's path", login)
	}
	s.run(0, "cluster update db --data-disk-size 21", "a larger backup will fail")
}

func TestConnectAsksOnceBeforeItRunsAForeignClient(t *testing.T) {
	s := newShopSite(t)
	s.typing(t, "no").run(0, "cluster connect db", "echo $DB_URL hello", "Cancelled", "!tcp://")
	s.run(2, "-n cluster connect db", "pass --yes")

	s.typing(t, "yes").run(0, "cluster connect db", ":5432 hello\n")
	s.run(0, "-n cluster connect db -- $HOME -x", ":5432 $HOME -x\n")
	s.run(1, "cluster connect db --client no-such-client", "cannot start", "--client")

	script := filepath.Join(t.TempDir(), "client")
	if err := os.WriteFile(script, []byte("#!/bin/sh\necho \"got $DB_URL\"\nexit 7\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	s.run(7, "cluster connect db --client "+script, "got tcp://")
	s.as("vic").run(1, "cluster connect db --yes", "AccessForbidden")
}

func TestHistorySaysWhatHasChanged(t *testing.T) {
	s := newDataSite(t)
	s.run(0, "cluster backup schedule db --every 2h --keep 48")
	s.run(0, "cluster protect db")
	s.write("password", "correct horse battery")
	s.run(0, "user create vic --password-file DIR/password")
	s.run(0, "access grant vic viewer cluster/db")
	s.run(0, "cluster history db", "interval from 1h to 2h, backups to keep from 24 to 48", "deletion protection from off to on",
		"granted the role viewer for vic")

	s.run(0, "cluster add-on enable shop ingress --set ingress.replicas=7 --no-wait")
	s.run(1, "cluster upgrade shop --version 1 --yes", "choose among k8s")
	s.run(0, "cluster upgrade shop --version latest --skip-checks --yes")
	s.run(0, "cluster history shop", "enabled balancer, enabled ingress, set ingress.replicas)", "image from k8s to newer")

	s.run(0, "cluster backup restore monday --yes --no-wait")
	s.run(0, "cluster history db", "(to backup monday)")
}

// TestGuessesChangeNothing types all guesses of another test with --yes, on an installation that has objects of their names.
func TestGuessesChangeNothing(t *testing.T) {
	s := newSite(t, inProject("Cluster", "db", "type: db, flavor: small"), cluster("web", "workers: 1, flavor: small"),
		vm("vm1", "flavor: small"), disk("data", 5))
	countTasks := func() int { return strings.Count(s.run(0, "-n task list"), "\n") }
	before := countTasks()

	for line := range strings.Lines(string(must(os.ReadFile("../../cmd/pleiad/testdata/guesses.txt")))) {
		typed, meant, _ := strings.Cut(strings.Replace(line, " -> ", " => ", 1), " => ")
		if line[0] == '#' || regexp.MustCompile(`^cluster create|--watch|--follow|--merge|^cluster connect|^target log`).MatchString(meant) {
			continue // these create what was asked for, never end, or touch this machine
		}

		env := cli.Env{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard}
		env.Getenv = func(name string) string { return s.env[name] }
		cli.Run(t.Context(), env, append([]string{"--yes"}, strings.Fields(typed)...))
		if after := countTasks(); after != before && !strings.HasPrefix(meant, "vm networks") {
			t.Errorf("%s has started a task, want none", typed)
		}
		before = countTasks()
	}
}
