package declared

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeDocker answers from the files in its directory, and logs commands that change something. The
// file nodes has a line for each node: id, name, status. tasks-ID has the node's tasks: state,
// name. "docker swarm leave" succeeds only if the file may-leave exists, which a demotion creates.
// fakeSleep runs the file "after" when it is called for the third time.
const fakeDocker = `#!/bin/sh
cd "$(dirname "$0")"
case "$*" in
"node ls --format {{.ID}} {{.Hostname}} {{.Status}}") cat nodes; exit ;;
"node ls --format {{.Hostname}} {{.Status}}") cut -d ' ' -f 2- nodes; exit ;;
"node ps "*" --format {{.CurrentState}} {{.Name}}") cat "tasks-$3" 2>/dev/null; exit 0 ;;
"info --format {{.Swarm.LocalNodeState}}") cat state; exit ;;
"info --format {{.Swarm.ControlAvailable}}") cat control; exit ;;
"info --format {{.Swarm.NodeID}}") echo own; exit ;;
"info --format {{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}") state=$(cat state) && echo "$state $(cat control)"; exit ;;
"node ls --quiet") cat nodes; exit ;;
"info --format {{.Swarm.Error}}") echo "no such manager"; exit ;;
"swarm join-token --quiet "*) cat "token-$4"; exit ;;
esac
echo "$*" >>log
case "$*" in
"node rm --force "*) sed -i "/^$4 /d" nodes ;;
"node demote own") echo false >control; touch may-leave ;;
"swarm leave") [ -e may-leave ] && echo inactive >state ;;
"swarm leave --force") echo inactive >state ;;
"swarm init "*) echo active >state; echo true >control; echo SWMTKN-1-secret ;;
esac
`

const fakeSleep = `#!/bin/sh
cd "$(dirname "$0")"
echo >>slept
[ "$(wc -l <slept)" != 3 ] || [ ! -e after ] || sh after
`

// fakeCurl makes the Engine start to join. It has joined after some calls of sleep.
const fakeCurl = `#!/bin/sh
cd "$(dirname "$0")"
echo "join $(cat)" >>log
echo "echo active >state" >after
echo pending >state
`

// TestScripts runs the scripts with simulated programs.
func TestScripts(t *testing.T) {
	m := swarm.control()
	initScript, tokensScript, joinScript, nodesScript, downScript := m.Found.text, m.Invite.text, m.Join.text, m.Complete.text, m.Survey.text
	drainScript, demoteScript, removeScript, returnScript := m.Drain.text, m.Demote.text, m.Forget.text, m.Return.text
	leaveScript, selfCheckScript, rejoinedScript := m.Leave.text, m.Check.text, swarm.spec.Egress.Ready.text
	tests := []struct {
		name, script string
		args         []string
		stdin        string
		files        map[string]string
		fails        bool
		out          string // the output or, if the script fails, a part of it
		log          string
	}{
		{name: "create a swarm", script: initScript, args: []string{"10.0.0.1", "10.1.0.0/16", "24", "drain"},
			files: map[string]string{"state": "inactive", "control": "false"},
			log:   "swarm init --advertise-addr 10.0.0.1 --listen-addr 10.0.0.1 --data-path-addr 10.0.0.1 --default-addr-pool 10.1.0.0/16 --default-addr-pool-mask-length 24 --availability drain"},
		{name: "create a swarm again", script: initScript, args: []string{"10.0.0.1", "10.1.0.0/16", "24", "drain"},
			files: map[string]string{"state": "active", "control": "true"}},
		{name: "create a swarm, state unknown", script: initScript, args: []string{"10.0.0.1", "10.1.0.0/16", "24", "drain"}, fails: true, out: "state"},
		{name: "create a swarm after a failure", script: initScript, args: []string{"10.0.0.1", "10.1.0.0/16", "24", "active"}, files: map[string]string{"state": "error"},
			log: "swarm leave --force\nswarm init --advertise-addr 10.0.0.1 --listen-addr 10.0.0.1 --data-path-addr 10.0.0.1 --default-addr-pool 10.1.0.0/16 --default-addr-pool-mask-length 24 --availability active"},
		{name: "read tokens", script: tokensScript, files: map[string]string{"token-manager": "M\n", "token-worker": "W\n"}, out: "M\nW"},
		{name: "read tokens, failure after the first", script: tokensScript, files: map[string]string{"token-manager": "M\n"}, fails: true, out: "token-worker"},
		{name: "join", script: joinScript, stdin: `{"JoinToken":"x"}`, files: map[string]string{"state": "inactive"}, log: `join {"JoinToken":"x"}`},
		{name: "join again", script: joinScript, files: map[string]string{"state": "active"}},
		{name: "join, state unknown", script: joinScript, fails: true, out: "state"},
		{name: "join after a failure", script: joinScript, stdin: `{"JoinToken":"x"}`, files: map[string]string{"state": "error"}, log: "swarm leave --force\njoin {\"JoinToken\":\"x\"}"},
		{name: "join after an interruption", script: joinScript, files: map[string]string{"state": "pending", "after": "echo active >state"}},
		{name: "join fails", script: joinScript, files: map[string]string{"state": "pending"}, fails: true, out: "no such manager"},
		{name: "all nodes are Ready", script: nodesScript, args: []string{"a", "b"}, files: map[string]string{"nodes": "1 a Ready\n2 b Down\n3 b Ready\n"}},
		{name: "one node is not Ready", script: nodesScript, args: []string{"a", "b"}, files: map[string]string{"nodes": "1 a Ready\n2 ab Ready\n3 b Down\n"}, fails: true, out: "b is not Ready"},
		{name: "list nodes that are down", script: downScript, args: []string{"a", "b", "c", "d", "e"}, out: "b\nd\ne missing",
			files: map[string]string{"nodes": "1 a Ready\n2 d Unknown\n3 b Down\n4 c Down\n5 c Ready\n"}},
		{name: "drain", script: drainScript, args: []string{"a", "60"}, files: map[string]string{"nodes": "1 a Ready\n2 aa Ready\n",
			"tasks-1": "Running 5 minutes ago web.1\nShutdown 5 minutes ago web.2\n", "after": "echo 'Shutdown 1 second ago web.1' >tasks-1"},
			log: "node update --availability drain 1"},
		{name: "drain fails", script: drainScript, args: []string{"a", "3"}, files: map[string]string{"nodes": "1 a Ready\n",
			"tasks-1": "Shutdown 5 minutes ago web.1\nRunning 5 minutes ago \\_ web.1\n"}, fails: true, out: "still running: web.1",
			log: "node update --availability drain 1"},
		{name: "drain without waiting", script: drainScript, args: []string{"a", "0"}, files: map[string]string{"nodes": "1 a Ready\n", "tasks-1": "Running 5 minutes ago web.1\n"},
			log: "node update --availability drain 1"},
		{name: "drain a node that has left", script: drainScript, args: []string{"a", "60"}, files: map[string]string{"nodes": "1 a Down\n", "tasks-1": "Running 5 minutes ago web.1\n"},
			log: "node update --availability drain 1"},
		{name: "drain an unknown node", script: drainScript, args: []string{"a", "60"}, files: map[string]string{"nodes": "1 b Ready\n"}},
		{name: "drain, swarm does not answer", script: drainScript, args: []string{"a", "60"}, fails: true, out: "nodes"},
		{name: "demote", script: demoteScript, args: []string{"a"}, files: map[string]string{"nodes": "1 a Ready\n2 b Ready\n"}, log: "node demote 1"},
		{name: "remove all nodes with a name", script: removeScript, args: []string{"a"}, files: map[string]string{"nodes": "1 a Down\n2 b Ready\n3 a Down\n"},
			log: "node demote 1\nnode rm --force 1\nnode demote 3\nnode rm --force 3"},
		{name: "return before leaving", script: returnScript, args: []string{"a", "active", "60"}, files: map[string]string{"nodes": "1 a Ready\n2 b Down\n"},
			log: "node update --availability active 1"},
		{name: "return while starting", script: returnScript, args: []string{"a", "active", "60"},
			files: map[string]string{"nodes": "1 a Down\n", "after": "echo 1 a Ready >nodes"}, log: "node update --availability active 1"},
		{name: "return after joining again", script: returnScript, args: []string{"a", "active", "60"}, files: map[string]string{"nodes": "1 a Down\n2 a Ready\n"},
			log: "node rm --force 1\nnode update --availability active 2"},
		{name: "return before the swarm has noticed that the node left", script: returnScript, args: []string{"a", "active", "60"},
			files: map[string]string{"nodes": "1 a Ready\n2 a Ready\n", "after": "echo 1 a Down >nodes; echo 2 a Ready >>nodes"},
			log:   "node rm --force 1\nnode update --availability active 2"},
		{name: "return, node has to join again", script: returnScript, args: []string{"a", "active", "0"}, files: map[string]string{"nodes": "1 a Down\n"},
			log: "node update --availability active 1"},
		{name: "node has never been configured", script: rejoinedScript, files: map[string]string{"state": "error"}},
		{name: "node has not joined yet", script: rejoinedScript, files: map[string]string{"daemon.json": "", "state": "inactive", "control": "false"}},
		{name: "a worker is back", script: rejoinedScript, files: map[string]string{"daemon.json": "", "state": "active", "control": "false"}},
		{name: "a manager is back", script: rejoinedScript, files: map[string]string{"daemon.json": "", "state": "active", "control": "true", "nodes": "1 a Ready\n"}},
		{name: "a manager without a quorum", script: rejoinedScript, files: map[string]string{"daemon.json": "", "state": "active", "control": "true"}, fails: true, out: "nodes"},
		{name: "node has not rejoined yet", script: rejoinedScript, files: map[string]string{"daemon.json": "", "state": "pending", "control": "false"}, fails: true, out: "the node is pending"},
		{name: "the Engine does not answer", script: rejoinedScript, files: map[string]string{"daemon.json": ""}, fails: true, out: "state"},
		{name: "leave", script: leaveScript, files: map[string]string{"state": "active", "control": "false", "may-leave": ""}, log: "swarm leave"},
		{name: "leave while locked", script: leaveScript, files: map[string]string{"state": "locked", "control": "false"}, log: "swarm leave --force"},
		{name: "leave without an Engine", script: leaveScript, files: map[string]string{"stopped": ""}},
		{name: "a healthy manager", script: selfCheckScript, args: []string{"manager"}, files: map[string]string{"state": "active", "control": "true", "nodes": ""}},
		{name: "a manager that has no quorum", script: selfCheckScript, args: []string{"manager"}, files: map[string]string{"state": "active", "control": "true"}, out: seenNoQuorum},
		{name: "a demoted manager", script: selfCheckScript, args: []string{"manager"}, files: map[string]string{"state": "active", "control": "false"}, out: seenDemoted},
		{name: "a locked manager", script: selfCheckScript, args: []string{"manager"}, files: map[string]string{"state": "locked", "control": "false"}, out: seenLocked},
		{name: "a worker that has left", script: selfCheckScript, args: []string{"worker"}, files: map[string]string{"state": "inactive", "control": "false"}, out: seenLeft},
		{name: "a worker without an Engine", script: selfCheckScript, args: []string{"worker"}, out: seenEngine},
		{name: "leave again", script: leaveScript, files: map[string]string{"state": "inactive", "control": "false"}, log: "swarm leave"},
		{name: "leave after being promoted", script: leaveScript, files: map[string]string{"state": "active", "control": "true"},
			log: "swarm leave\nnode demote own\nswarm leave"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			write := func(name, text string) {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			write("docker", fakeDocker)
			write("sleep", fakeSleep)
			write("curl", fakeCurl)
			write("systemctl", "#!/bin/sh\n[ ! -e \"$(dirname \"$0\")/stopped\" ]\n")
			for name, text := range tt.files {
				write(name, text)
			}
			cmd := exec.Command("sh", append([]string{"-c", strings.ReplaceAll(tt.script, "/etc/docker/daemon.json", filepath.Join(dir, "daemon.json")), "sh"}, tt.args...)...)
			cmd.Env = append(os.Environ(), "PATH="+dir+":/usr/bin:/bin")
			cmd.Stdin = strings.NewReader(tt.stdin)
			var out bytes.Buffer
			cmd.Stdout, cmd.Stderr = &out, &out
			if err := cmd.Run(); (err != nil) != tt.fails {
				t.Errorf("got error %v, want error %t; output: %s", err, tt.fails, &out)
			}
			if tt.fails && !strings.Contains(out.String(), tt.out) || !tt.fails && strings.TrimSpace(out.String()) != tt.out {
				t.Errorf("got output %q, want %q", &out, tt.out)
			}
			if tt.fails && tt.script == tokensScript && strings.Contains(out.String(), "M\n") {
				t.Error("the output of the failed script contains a token")
			}
			log, _ := os.ReadFile(filepath.Join(dir, "log"))
			if strings.TrimSpace(string(log)) != tt.log {
				t.Errorf("got commands\n%s\nwant\n%s", log, tt.log)
			}
		})
	}
}
