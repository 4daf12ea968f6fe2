package etcdspace

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

const testQuota = 4 << 20

// cluster is an etcd with three members, TLS and users, and the node of its first member.
type cluster struct {
	t       *testing.T
	dir     string
	files   Client
	members []*embed.Etcd
	client  *clientv3.Client
	now     time.Time
	told    *plan.Step
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: t.TempDir(), now: time.Now()}
	c.installEtcdctl()
	files := c.issueCertificate()
	var configs []*embed.Config
	var peers []string
	for i := range 3 {
		cfg := embed.NewConfig()
		cfg.Name, cfg.Dir = fmt.Sprint("m", i), t.TempDir()
		cfg.QuotaBackendBytes, cfg.UnsafeNoFsync, cfg.ClientTLSInfo = testQuota, true, files
		cfg.BackendBatchLimit = 1 // the size of the database changes only with a commit
		cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
		cfg.ListenClientUrls = []url.URL{{Scheme: "https", Host: porttest.Loopback(t)}}
		cfg.ListenPeerUrls = []url.URL{{Scheme: "http", Host: porttest.Loopback(t)}}
		cfg.AdvertiseClientUrls, cfg.AdvertisePeerUrls = cfg.ListenClientUrls, cfg.ListenPeerUrls
		configs, peers = append(configs, cfg), append(peers, cfg.Name+"="+cfg.ListenPeerUrls[0].String())
	}
	for _, cfg := range configs {
		cfg.InitialCluster = strings.Join(peers, ",")
		member, err := embed.StartEtcd(cfg)
		check(t, err)
		t.Cleanup(member.Close)
		c.members = append(c.members, member)
	}
	for _, member := range c.members {
		<-member.Server.ReadyNotify()
	}
	config, err := files.ClientConfig()
	check(t, err)
	c.client, err = clientv3.New(clientv3.Config{Endpoints: []string{address(c.members[0])}, TLS: config, Logger: zap.NewNop()})
	check(t, err)
	t.Cleanup(func() { _ = c.client.Close() })
	c.run([]string{"sh", "-ec", `export ETCDCTL_ENDPOINTS=$PLEIAD_ENDPOINT
etcdctl user add root --no-password; etcdctl auth enable`}, c.files.environment())
	return c
}

func address(member *embed.Etcd) string { return member.Config().AdvertiseClientUrls[0].String() }

// installEtcdctl links to the version that node images have. The go command caches the program.
func (c *cluster) installEtcdctl() {
	find := exec.CommandContext(c.t.Context(), "go", "tool", "-modfile=nodeimage/kubernetes/modules/etcd/module.mod", "-n", "go.etcd.io/etcd/etcdctl/v3")
	find.Dir, find.Stderr = "../../..", os.Stderr
	path, err := find.Output()
	check(c.t, err)
	check(c.t, os.Symlink(strings.TrimSpace(string(path)), filepath.Join(c.dir, "etcdctl")))
}

// issueCertificate writes one certificate that serves both the members and their user root.
func (c *cluster) issueCertificate() transport.TLSInfo {
	ca, err := pki.NewAuthority("etcd", time.Hour, c.now, rand.Reader)
	check(c.t, err)
	leaf := pki.Leaf{CommonName: "root", IPs: []netip.Addr{netip.MustParseAddr("127.0.0.1")}, Server: true, Client: true}
	pair, err := ca.Issue(leaf, c.now, rand.Reader)
	check(c.t, err)
	c.files = Client{CA: c.write("ca.crt", ca.Certificate()), Certificate: c.write("root.crt", pair.Certificate), Key: c.write("root.key", pair.Key)}
	return transport.TLSInfo{TrustedCAFile: c.files.CA, CertFile: c.files.Certificate, KeyFile: c.files.Key, ClientCertAuth: true}
}

func (c *cluster) write(name string, content []byte) string {
	path := filepath.Join(c.dir, name)
	// A child of a parallel test could inherit a file that is open here, which then cannot be executed.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	check(c.t, os.WriteFile(path, content, 0o700))
	return path
}

// setDisk makes df report these sizes in KiB.
func (c *cluster) setDisk(used, free int) {
	c.write("df", fmt.Appendf(nil, "#!/bin/sh\necho heading; echo /dev/sda %d %d %d 0%% /", used+free, used, free))
}

// run runs a command of a plan, with the test's port and directory in place of a node's.
func (c *cluster) run(argv, env []string) string {
	c.t.Helper()
	here := strings.NewReplacer("=https://127.0.0.1:2379", "="+address(c.members[0]), "=/var/lib/etcd", "="+c.dir, "=/run/", "="+c.dir+"/")
	ctx, cancel := context.WithTimeout(c.t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "env", "PATH="+c.dir+":"+os.Getenv("PATH"))
	for _, arg := range slices.Concat(env, argv) {
		cmd.Args = append(cmd.Args, here.Replace(arg))
	}
	var problems strings.Builder
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil {
		c.t.Fatalf("%v: %s%s", err, out, problems.String())
	}
	return string(out)
}

func (c *cluster) observe() string {
	c.t.Helper()
	return c.run(Observation(c.files).Argv, nil)
}

func (c *cluster) expect(reason, words string) {
	c.t.Helper()
	output := c.observe()
	if got := Condition(output); got.Reason != reason || !strings.Contains(got.Message, words) {
		c.t.Fatalf("got condition %+v from %q, want reason %q with %q", got, output, reason, words)
	}
}

// remedy runs the next attempt, and returns the members that it has defragmented, in order.
func (c *cluster) remedy() (defragmented []string) {
	c.t.Helper()
	c.now = c.now.Add(time.Hour)
	if c.told = Remedy(c.files, c.observe(), c.told, c.now.UnixMilli()); c.told == nil {
		c.t.Fatal("got no remedy, want one")
	}
	output := c.run(c.told.Command.Argv, c.told.Command.Env)
	for _, match := range regexp.MustCompile(`Finished defragmenting etcd member\[(.*)\]`).FindAllStringSubmatch(output, -1) {
		defragmented = append(defragmented, match[1])
	}
	return defragmented
}

// fullest returns the size of the largest database, once every running member has applied all writes.
// The sizes differ, because a member cannot reuse pages while one of its readers is still open.
func (c *cluster) fullest() (size int64) {
	c.t.Helper()
	for _, member := range c.members {
		server := member.Server
		select {
		case <-server.StopNotify():
		default:
			_, err := server.Range(server.AuthStore().WithRoot(c.t.Context()), &etcdserverpb.RangeRequest{Key: []byte("probe")})
			check(c.t, err)
			size = max(size, server.Backend().Size())
		}
	}
	return size
}

// fill writes values of the given size until a database has this share of the quota, or etcd refuses.
func (c *cluster) fill(percent int64, size int, key func(int) string) {
	c.t.Helper()
	for n := 0; c.fullest() < testQuota*percent/100; n++ {
		_, err := c.client.Put(c.t.Context(), key(n), strings.Repeat("x", size))
		if errors.Is(err, rpctypes.ErrNoSpace) {
			break
		}
		check(c.t, err)
	}
}

// overshoot writes three values that together exceed the quota, however the database arranges its pages.
// Like concurrent requests, they all pass etcd's first check.
func (c *cluster) overshoot(keys [3]string) {
	c.t.Helper()
	var err error
	server := c.members[0].Server
	for _, key := range keys {
		check(c.t, err)
		_, err = server.Put(server.AuthStore().WithRoot(c.t.Context()), &etcdserverpb.PutRequest{Key: []byte(key), Value: make([]byte, 1400<<10)})
	}
	if err == nil || !strings.Contains(err.Error(), "no space") {
		c.t.Fatalf("got error %v, want etcd to notice the quota", err)
	}
}

func oneKey(int) string { return "rewritten" }

func ownKey(i int) string { return fmt.Sprint("object-", i) }

// remove deletes a key with the transaction that the API server uses.
func (c *cluster) remove(key string) {
	c.t.Helper()
	_, err := c.client.Txn(c.t.Context()).If(clientv3.Compare(clientv3.ModRevision(key), ">", 0)).
		Then(clientv3.OpDelete(key)).Else(clientv3.OpGet(key)).Commit()
	check(c.t, err)
}

func (c *cluster) writable() bool {
	_, err := c.client.Put(c.t.Context(), "probe", "x")
	return err == nil
}

func (c *cluster) leader() *embed.Etcd {
	return c.members[slices.IndexFunc(c.members, func(m *embed.Etcd) bool { return m.Server.MemberID() == c.members[0].Server.Leader() })]
}

func TestScriptsWithRealEtcd(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.expect("EnoughRoom", "quota of 4 MiB") // with the real df
	c.setDisk(1<<20, 1<<20)
	before := c.observe()
	c.fill(50, 32<<10, oneKey)
	if after := c.observe(); after != before {
		t.Errorf("got %q at half of the quota, want %q as before", after, before)
	}

	t.Log("The disk fills first.")
	c.setDisk(1<<30, 2<<10)
	c.expect("DiskNearlyFull", "other files")
	c.setDisk(10<<10, 1)
	if got := c.remedy(); len(got) != 0 {
		t.Errorf("without room for a copy: got %v defragmented, want none", got)
	}
	c.expect("DiskNearlyFull", "no room for the copy")
	c.setDisk(1<<30, 1<<20) // nearly full, but with room for the whole quota
	c.expect("EnoughRoom", "")

	t.Log("History nearly fills the quota.")
	c.fill(85, 32<<10, oneKey)
	c.expect("NearlyFull", "")
	leader := c.leader()
	if got := c.remedy(); len(got) != 3 || leader == c.leader() && got[2] != address(leader) {
		t.Errorf("got %v defragmented, want three members with %s last", got, address(leader))
	}
	c.expect("EnoughRoom", "")
	if step := Remedy(c.files, c.observe(), c.told, c.now.UnixMilli()); step != nil {
		t.Error("got a remedy after the last one has helped, want none")
	}

	t.Log("Current objects fill the quota.")
	c.overshoot([3]string{"first", "second", "large"})
	if c.writable() {
		t.Fatal("writes work although the quota is exceeded")
	}
	c.expect("NoSpace", "refuses writes")
	c.remedy()
	c.expect("NoSpace", "the current objects fill the quota")
	if got := c.remedy(); len(got) != 0 {
		t.Errorf("with nothing deleted: got %v defragmented again, want none", got)
	}
	c.remove("large")
	if c.remedy(); !c.writable() {
		t.Fatalf("writes fail after a clean-up: %s", c.observe())
	}
}

func TestScriptsWithAMemberDown(t *testing.T) {
	t.Parallel()
	c := startCluster(t)
	c.setDisk(1<<20, 1<<20)
	down := c.members[2]
	if down == c.leader() {
		down = c.members[1]
	}
	down.Server.Stop()
	for _, listener := range down.Clients {
		check(t, listener.Close())
	}
	c.fill(85, 32<<10, oneKey)
	c.expect("NearlyFull", "")

	// From here on, spare the test the three seconds that etcdctl waits for that member each time.
	check(t, os.Rename(filepath.Join(c.dir, "etcdctl"), filepath.Join(c.dir, "real-etcdctl")))
	c.write("etcdctl", fmt.Appendf(nil, `#!/bin/sh
endpoints=$(echo "$2" | tr , '\n' | grep -vxF %s | paste -sd ,)
shift 2
exec real-etcdctl --endpoints "$endpoints" "$@"`, address(down)))
	if got := c.remedy(); len(got) != 0 {
		t.Errorf("while writes work: got %v defragmented, want none", got)
	}
	c.expect("NearlyFull", "another member is down")
	c.fill(200, 32<<10, ownKey)
	for i := range 20 {
		c.remove(ownKey(i))
	}
	if got := c.remedy(); len(got) != 2 || !c.writable() {
		t.Errorf("while writes fail: got %v defragmented and %q, want two members and no alarm", got, c.observe())
	}
}
