package files

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/control/controltest"
)

// chance chooses among the parts of command lines.
type chance struct{ *rand.Rand }

func (c chance) one(of ...string) string { return " " + of[c.IntN(len(of))] }

func (c chance) some(of ...string) (chosen string) {
	for _, part := range of {
		chosen += c.one("", part)
	}
	return chosen
}

// build sets an installation up with the imperative commands, which know nothing of files.
func (c chance) build(s *site) {
	do := func(command string) { s.run(0, "-n "+command) }
	maybe := func(command string) {
		if c.IntN(2) == 0 {
			do(command)
		}
	}
	s.write("secret", "https://chat.example/0123456789")
	maybe("deployment update --cpu-overcommit 8" + c.some("--address-limit 90%", "--webhook-networks 10.1.0.0/16", "--http-proxy http://proxy.example:3128"))
	do("availability-zone create --name east")
	do("host create --address h1 --driver sim --availability-zone east" + c.some("--name first", "--cpu-overcommit 2"))
	maybe("host create --address h2 --driver sim")
	do("subnet create --name net --portgroups vmnet --cidr 100.64.0.0/18 --gateway 100.64.0.1" + c.some("--dns 100.64.0.2", "--unfiltered"))
	maybe("subnet create --name dhcp --portgroups a,b --description" + c.one("no", "010", "“quoted”", "#1", "null", "a:"))
	for _, i := range c.Perm(3) {
		do("image create DIR/images/" + []string{"k8s", "newer", "db"}[i] + c.some("-i ON_DEMAND"))
	}
	do("flavor create --name small --kind vm --cost vm.cpu=1,vm.memory=2.5GB")
	do("flavor create --name ssd --kind persistent-disk --cost persistent-disk=1")
	maybe("warm-pool create --name ready --type KUBERNETES --size 0" + c.some("--worker-count 2", "--add-on ingress", "--vm-flavor small"))
	for i := range 1 + c.IntN(2) {
		in := fmt.Sprint(" -t t", i)
		do(fmt.Sprint("tenant create t", i, " --limits vm.memory=1TB,vm=100"))
		do("project create --name web --percent" + c.one("33", "100") + in)
		do("cluster create --name shop --type KUBERNETES" + in + c.one("-c 0", "-c 1", "-c 2") +
			c.some("--vm-flavor small", "--version "+controltest.NewerVersion, "--add-on ingress", "--role etcd=1", "--disk-size 9", "--pod-cidr 10.9.0.0/16", "--cni none", "--set sysctls=a.b=1"))
		maybe("cluster pool update shop workers --label a=1" + in)
		maybe("cluster pool create shop batch" + in + c.some("--label a=1", "--taint b=c:NoSchedule", "--zone east", "--min 1 --max 3", "--set maxPods=20"))
		maybe("cluster create --name orders --type DB" + in + c.some("--set connections=20", "--data-disk-size 2", "--role server=3"))
		maybe("webhook create chat --url-file DIR/secret" + in + c.some("--cluster shop", "--secret-file DIR/secret"))
		maybe("project iam add web --principal ada --role" + c.one("viewer", "owner") + in)
		do("disk create --name data --flavor ssd --capacityGB" + c.one("1", "5") + in)
		do("vm create --name box --flavor small --image k8s --boot-disk-flavor cluster-vm-disk" + in)
		maybe("vm attach-disk box --disk data" + in)
		maybe("vm start box" + in)
	}
}

var seeds = flag.Int("seeds", 4, "number of random installations")

func TestExportRebuildsRandomInstallations(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			original, rebuilt := emptySite(t), emptySite(t)
			chance{rand.New(rand.NewPCG(seed, 0))}.build(original)
			exported := original.run(0, "export")
			original.run(0, "export --dir DIR/out")
			original.run(0, "apply -f DIR/out", "No changes")
			original.run(1, "export --dir DIR/out", "already has files")

			for _, variable := range regexp.MustCompile(`env: (\w+)`).FindAllStringSubmatch(exported, -1) {
				rebuilt.env[variable[1]] = "https://chat.example/0123456789"
			}
			rebuilt.describe(exported)
			rebuilt.apply("!replacement")
			if diff := cmp.Diff(exported, rebuilt.run(0, "export")); diff != "" {
				t.Errorf("got another export, want the same:\n%s", diff)
			}
		})
	}
}

func TestExportSelects(t *testing.T) {
	s := newSite(t, disk("data", 1), disk("twin", 1))
	if got, want := s.run(0, "export disks DATA"), "kind: Disk\nname: data\nproject: acme/web\nflavor: ssd\nsizeGb: 1\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	s.run(0, "-n disk create --name twin --flavor ssd --capacityGB 3")
	s.run(0, "export --project web", "kind: Project", "name: data", "!kind: Tenant", "!kind: Flavor", "disk acme/web/twin is left out")
	s.run(1, "export disk absent", "there is no disk")
}
