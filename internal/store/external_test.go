package store

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/porttest"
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
	return x
}

func (x *external) options(t testing.TB) Options {
	o := Options{Prefix: fmt.Sprintf("/test%d/", x.tests.Add(1)), Logger: testLogger(t),
		Sealer: keyFile(t, filepath.Join(t.TempDir(), "key"))}
	for _, m := range x.members {
		o.Endpoints = append(o.Endpoints, m.Client)
	}
	return o
}

// TestAcceptedOps checks that the store uses the transaction limit of an external etcd.
func TestAcceptedOps(t *testing.T) {
	for set, want := range map[int]int{0: externalTxnOps, embeddedTxnOps: embeddedTxnOps} {
		s := open(t, startMembers(t, 1, etcdmember.Member{MaxTxnOps: uint(set)}).options(t))
		if s.etcd.maxOps != want {
			t.Errorf("etcd's limit is %d operations: got %d, want %d", set, s.etcd.maxOps, want)
		}
		_, err := s.Update(testContext(t), "", func(tx *Tx) error {
			for i := range 200 {
				if err := accounts.Create(tx, &account{ID: fmt.Sprint(i), Name: fmt.Sprint(i)}); err != nil {
					return err
				}
			}
			return nil
		})
		if fits := want > 200; fits != (err == nil) || !fits && !errors.Is(err, ErrTooLarge) {
			t.Errorf("200 objects with a limit of %d operations: got error %v, want success %t", set, err, fits)
		}
	}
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
