package store

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/testutil/porttest"
	"github.com/pleiad/pleiad/test/etcdmember"
)

// member is an etcd server of an external cluster. It runs in a process of its own, which
// executes this test binary again.
type member struct {
	etcdmember.Member
	process *os.Process
}

const memberEnv = "PLEIAD_TEST_ETCD_MEMBER"

func TestMain(m *testing.M) {
	if text := os.Getenv(memberEnv); text != "" {
		if err := serve(text); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// serve runs a member until its standard input is closed, which happens when the test ends.
func serve(text string) error {
	var m etcdmember.Member
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return err
	}
	return m.Serve()
}

// external is an etcd cluster that listens on the loopback interface. Each test uses its own
// prefix.
type external struct {
	members []*member
	tests   atomic.Int64
}

// startExternal starts n members with a quota in bytes; 0 means etcd's default.
func startExternal(t testing.TB, n int, quota int64) *external {
	t.Helper()
	return startMembers(t, n, etcdmember.Member{Quota: quota})
}

// startMembers starts n members with the given settings.
func startMembers(t testing.TB, n int, like etcdmember.Member) *external {
	t.Helper()
	x := &external{}
	var cluster []string
	for i := range n {
		m := &member{Member: like}
		m.Name, m.Dir, m.Client, m.Peer = fmt.Sprintf("m%d", i), t.TempDir(), "http://"+porttest.Loopback(t), "http://"+porttest.Loopback(t)
		cluster = append(cluster, m.Name+"="+m.Peer)
		x.members = append(x.members, m)
	}
	var ready []*bufio.Reader
	for _, m := range x.members {
		m.Cluster = strings.Join(cluster, ",")
		if program := os.Getenv(programEnv); program != "" {
			m.run(t, program)
			continue
		}
		text, err := json.Marshal(m.Member)
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), memberEnv+"="+string(text))
		cmd.Stderr = os.Stderr
		_, err1 := cmd.StdinPipe() // closed when this process ends
		out, err2 := cmd.StdoutPipe()
		if err1 != nil || err2 != nil {
			t.Fatal(err1, err2)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			cmd.Process.Kill()
			cmd.Wait() // returns an error because of the kill
		})
		m.process = cmd.Process
		ready = append(ready, bufio.NewReader(out))
	}
	for _, r := range ready {
		if line, err := r.ReadString('\n'); line != "ready\n" {
			t.Fatalf("start an etcd member: got output %q, error %v; want ready", line, err)
		}
	}
	if len(ready) == 0 {
		x.awaitQuorum(t)
	}
	return x
}

// programEnv names an etcd program to test instead of the version that Pleiad links.
const programEnv = "PLEIAD_TEST_ETCD"

func (m *member) run(t testing.TB, program string) {
	t.Helper()
	cmd := exec.Command(program, "--name", m.Name, "--data-dir", filepath.Join(m.Dir, "data"), "--initial-cluster", m.Cluster,
		"--listen-client-urls", m.Client, "--advertise-client-urls", m.Client, "--listen-peer-urls", m.Peer, "--initial-advertise-peer-urls", m.Peer,
		fmt.Sprint("--quota-backend-bytes=", m.Quota), fmt.Sprint("--max-txn-ops=", cmp.Or(m.MaxTxnOps, externalTxnOps)),
		fmt.Sprint("--max-request-bytes=", cmp.Or(m.MaxRequestBytes, defaultRequestBytes)))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait() // returns an error because of the kill
	})
	m.process = cmd.Process
}

func (x *external) awaitQuorum(t testing.TB) {
	t.Helper()
	for _, m := range x.members {
		c, err := dial([]string{m.Client}, Options{Logger: slog.New(slog.DiscardHandler)}, new(atomic.Bool))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := c.Get(testContext(t), "any"); err != nil {
			t.Fatalf("start an etcd member: %v", err)
		}
	}
}

func (x *external) options(t testing.TB) Options {
	o := Options{Prefix: fmt.Sprintf("/test%d/", x.tests.Add(1)), Logger: testLogger(t),
		Sealer: keyFile(t, filepath.Join(t.TempDir(), "key"))}
	for _, m := range x.members {
		o.Endpoints = append(o.Endpoints, m.Client)
	}
	return o
}

// killLeader kills the member that is etcd's leader.
func (x *external) killLeader(t testing.TB, s *Store) {
	t.Helper()
	for _, m := range x.members {
		status, err := s.etcd.client.Status(context.Background(), m.Client)
		if err != nil {
			t.Fatal(err)
		}
		if status.Leader == status.Header.MemberId {
			if err := m.process.Kill(); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
	t.Fatal("the etcd cluster has no leader")
}
