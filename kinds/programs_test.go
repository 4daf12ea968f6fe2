package kinds

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// runWith runs a script among stand-ins for programs, and returns its output.
func runWith(t *testing.T, script string, programs map[string]string, env ...string) string {
	t.Helper()
	dir := t.TempDir()
	for name, code := range programs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+code), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	command := exec.CommandContext(t.Context(), "sh", script)
	command.Env = append(env, "PATH="+dir+":"+os.Getenv("PATH"))
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestMesosAgentUsesSystemdOnlyWithControlGroupsV1(t *testing.T) {
	for system, want := range map[string]string{"cgroup2fs": "false", "tmpfs": "true"} {
		programs := map[string]string{"stat": "echo " + system, "grep": "false", "mesos-agent": "echo ${MESOS_SYSTEMD_ENABLE_SUPPORT:-true}"}
		if got := runWith(t, "mesos/files/usr/local/sbin/run-mesos-agent", programs); got != want {
			t.Errorf("%s: got %s, want %s", system, got, want)
		}
	}
}

// Consul refuses a setting that it does not know.
func TestConsulMayRejoinAfterYears(t *testing.T) {
	for release, want := range map[string]bool{"1.7.3": false, "1.15.2": false, "1.15.3": true, "1.22.0": true} {
		programs := map[string]string{"consul": "echo Consul v" + release, "cat": "true", "install": "tee"}
		got := runWith(t, "nomad/scripts/prepare.sh", programs, "PLEIAD_ROLE=server", "PLEIAD_SETTING_CONSUL=true")
		if strings.Contains(got, "server_rejoin_age_max") != want {
			t.Errorf("%s: got\n%s\nwant the setting: %t", release, got, want)
		}
	}
}

// Vendors' packages use other directories than the default sources.
func TestUnitsFindReplaceableProgramsByName(t *testing.T) {
	withDirectory := regexp.MustCompile(`ExecStart=\S*/(nomad|consul|dockerd) `)
	units, err := filepath.Glob("*/files/etc/systemd/system/*.service")
	if err != nil || len(units) == 0 {
		t.Fatalf("got %v and no unit, want some", err)
	}
	for _, unit := range units {
		if text, err := os.ReadFile(unit); err != nil || withDirectory.Match(text) {
			t.Errorf("%s: got %q, %v; want no directory", unit, withDirectory.Find(text), err)
		}
	}
}
