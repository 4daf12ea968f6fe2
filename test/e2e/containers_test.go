package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/noderoot"
)

// composeProgram is where hack/install puts conda-forge's build.
const composeProgram = "/usr/local/lib/pleiad-test/docker-compose-5.5.1"

// developer runs Debian's docker against the endpoint of a project.
type developer struct {
	b        *box
	registry *company
	// app is the name of an image with busybox.
	app string
	env []string
	dir string
}

// testContainers runs containers from a registry with a password and the company's own CA.
func testContainers(t *testing.T, b *box) {
	enableSwarms(t, b)
	b.run(t, time.Minute, "flavor", "create", "-n", "micro", "-k", "vm", "-c", "vm.cpu 1.25 COUNT, vm.memory 512 MB")
	b.run(t, time.Minute, "flavor", "create", "-n", "vast", "-k", "vm", "-c", "vm.cpu 5000 COUNT, vm.memory 4 GB")
	registry, ca := newCompany(t, b), newCompanyCA(t, "Registry CA")
	registry.serveWith(t, ca)
	registry.account.Store(&model.Account{User: "ada", Password: "open sesame"})
	swarm := must(noderoot.Unpack(t.Context(), b.swarmImage, t.TempDir()))
	registry.layer = must(swarm.Layer(t.Context(), "/usr/bin/busybox"))
	registry.push(t, "app:1")
	valkey := must(noderoot.Unpack(t.Context(), filepath.Join(*kindImages, "valkey.tar"), t.TempDir()))
	registry.layer = must(valkey.Layer(t.Context(), "/usr/local/bin/valkey-server", "/usr/local/bin/valkey-cli"))
	registry.push(t, "valkey:9")

	// The spare has booted before the CA is known, and must still trust it.
	keepSpares(t, b, "machines", "container", 1, "--type", "SWARM", "--vm-flavor", "micro")
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle", ca.file)
	d := newDeveloper(t, b, swarm, registry)
	t.Run("images", d.testImages)
	t.Run("a spare serves one container", d.testSpare)
	b.run(t, 5*time.Minute, "warm-pool", "delete", "machines")
	t.Run("bad input", d.testBadInput)
	t.Run("streams", d.testStreams)
	t.Run("a service", func(t *testing.T) { d.testService(t, newDeveloper(t, inProject(t, b, "lab"), swarm, registry)) })
	t.Run("compose", d.testCompose)

	d.run(t, "docker rmi $APP $REGISTRY/library/valkey:9")
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle", "")
	b.run(t, time.Minute, "flavor", "delete", "micro")
	b.run(t, time.Minute, "flavor", "delete", "vast")
}

func newDeveloper(t *testing.T, b *box, swarm noderoot.Root, registry *company) *developer {
	t.Helper()
	d := &developer{b: b, registry: registry, app: registry.address + "/library/app:1", dir: t.TempDir()}
	plugins := filepath.Join(d.dir, "cli-plugins")
	check(t, os.Mkdir(plugins, 0o700))
	check(t, os.Symlink(composeProgram, filepath.Join(plugins, "docker-compose")))
	check(t, os.Symlink(swarm.Docker(), filepath.Join(d.dir, "docker")))
	d.env = []string{
		"PATH=" + d.dir + ":/usr/bin:/bin", "HOME=" + d.dir, "DOCKER_CONFIG=" + d.dir, "APP=" + d.app, "REGISTRY=" + registry.address,
		"COMPOSE_FILE=" + must(filepath.Abs("testdata/compose.yaml")), "COMPOSE_MENU=false",
	}
	shown := get[struct{ Variables map[string]string }](t, b, "project", "docker-env")
	for name, value := range shown.Variables {
		d.env = append(d.env, name+"="+value)
	}
	return d
}

func (d *developer) try(t *testing.T, script string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-ec", script)
	cmd.Env, cmd.Dir, cmd.SysProcAttr = d.env, d.dir, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // docker passes other signals on
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (d *developer) run(t *testing.T, script string) string {
	t.Helper()
	out, err := d.try(t, script)
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, tail([]byte(out), 3000))
	}
	return out
}

// prints runs a script whose whole output must match a pattern.
func (d *developer) prints(t *testing.T, script, pattern string) {
	t.Helper()
	if out := d.run(t, script); !regexp.MustCompile(`(?s)^(?:` + pattern + `)$`).MatchString(out) {
		t.Errorf("%s: got %q, want %s", script, tail([]byte(out), 3000), pattern)
	}
}

func (d *developer) refused(t *testing.T, script, want string) {
	t.Helper()
	if out, err := d.try(t, script); err == nil || !strings.Contains(out, want) {
		t.Errorf("%s: got %q and %v, want an error with %q", script, out, err, want)
	}
}

func (d *developer) machines(t *testing.T) []model.VM {
	t.Helper()
	return get[[]model.VM](t, d.b, "vm", "list")
}

func (d *developer) testImages(t *testing.T) {
	d.refused(t, "echo wrong | docker login -u ada --password-stdin $REGISTRY", "401 Unauthorized")
	d.refused(t, "docker run $APP", "no basic auth credentials")
	checkNothingUsed(t, d.b)
	d.prints(t, "echo open sesame | docker login -u ada --password-stdin $REGISTRY", ".*Login Succeeded")
	d.refused(t, "docker run $REGISTRY/library/app:2", "MANIFEST_UNKNOWN")
	checkNothingUsed(t, d.b)
	d.prints(t, "docker pull $APP", ".*Downloaded newer image.*")
	d.prints(t, "docker images --format '{{.Repository}}:{{.Tag}}'", d.app)
	d.run(t, "docker tag $APP $REGISTRY/copy:1; docker push $REGISTRY/copy:1; docker rmi $REGISTRY/copy:1")
	checkNothingUsed(t, d.b)
}

func (d *developer) testSpare(t *testing.T) {
	awaitFilled(t, d.b, "machines")
	spare := get[[]model.VM](t, d.b, "warm-pool", "list-nodes", "machines")[0]
	account := d.registry.account.Swap(&model.Account{User: "nobody"}) // the image must not come from the registry
	defer d.registry.account.Store(account)
	d.prints(t, "docker run --name first $APP sh -c 'echo hello; exit 3' || echo $?", "hello\n3")
	if all := d.machines(t); len(all) != 1 || all[0].ID != spare.ID || all[0].Name != "first" || all[0].ContainerImage != d.app {
		t.Errorf("got the VMs %+v, want the spare %s with the container's name and image", all, spare.ID)
	}
	d.refused(t, "docker run --name first $APP", `The container name "/first" is already in use`)
	d.run(t, "docker rm first")
	checkNothingUsed(t, d.b)
}

func (d *developer) testBadInput(t *testing.T) {
	for script, want := range map[string]string{
		"docker run --cpus 4000 $APP":                        "quota exceeded: vm.cpu",
		"docker run --memory 1t $APP":                        "no flavor has room",
		"docker run --label pleiad.flavor=none $APP true":    "none",
		"docker run --network nowhere $APP":                  "network nowhere not found",
		"docker run -v /etc:/etc $APP":                       "use a volume",
		"docker run --rm $APP no-such-program":               "executable file not found",
		"docker create --stop-signal NOPE $APP":              "invalid signal",
		"echo FROM $APP >Dockerfile; docker build --quiet .": "docker build is not supported, because",
	} {
		d.refused(t, script, want)
		checkNothingUsed(t, d.b)
	}
}

func (d *developer) testStreams(t *testing.T) {
	d.prints(t, `script --quiet --return --command 'stty rows 30 cols 100; docker run -it --rm $APP sh -c "stty size; exit 4"' /dev/null || echo $?`, `.*30 100\s+4`)
	// The reader is slow, so the container has long ended when the last line is read.
	d.prints(t, "seq 300000 | docker run -i --rm $APP cat | { read -r first; sleep 4; tail -n 1; }", "300000")
	checkNothingUsed(t, d.b)

	d.run(t, "docker network create own; docker run -d --rm --init --name brief --network own $APP sleep 1000; docker stop brief; docker network rm own")
	d.run(t, "docker run -d --rm $APP true")
	eventually(t, "the machine of a detached container is gone", time.Minute, func() (bool, string) { return len(d.machines(t)) == 0, "it still exists" })
}

// testService follows one container through its life. other works in another project.
func (d *developer) testService(t *testing.T, other *developer) {
	const serve = `echo "start $GREETING"; mkdir -p /data/www; echo $GREETING >/data/www/index.html; httpd -p 81; exec httpd -f -h /data/www`
	id := d.run(t, "docker run -d --name my_web --init -e GREETING=hi -p 8080:80 -v files:/data --cpus 0.5 --memory 600m --restart always $APP sh -c '"+serve+"'")
	vm := d.machines(t)[0]
	address := vm.Networks[0].IPAddress
	if vm.Flavor != "tiny" {
		t.Errorf("got the flavor %s, want tiny, the smallest with room for 600 MiB", vm.Flavor)
	}
	d.prints(t, "docker ps --format '{{.Names}} {{.Image}} {{.State}} {{.Ports}}'", "my_web "+d.app+" running "+address+":8080->80/tcp")
	d.prints(t, "docker inspect -f '{{.NetworkSettings.IPAddress}} {{.HostConfig.Memory}} {{.HostConfig.NanoCpus}}' my_web", address+" 629145600 500000000")
	answers := func() {
		d.prints(t, "curl --silent --retry 60 --retry-all-errors --retry-delay 1 --max-time 2 http://"+address+":8080/", "hi")
	}
	answers()
	d.prints(t, "for port in 80 81; do curl --silent --max-time 1 http://"+address+":$port/ || echo $?; done", "28\n28")
	d.prints(t, "echo kept >note; docker cp note my_web:/data/; docker cp my_web:/data/www/index.html .; cat index.html", "hi")
	// A client that ends its input at once must still get the output.
	d.prints(t, "for i in $(seq 40); do docker exec my_web cat /data/note; done | uniq -c", "40 kept")

	other.prints(t, "docker ps -aq; docker images -q; docker volume ls -q", "")
	other.refused(t, "docker logs "+id, "No such container")
	other.refused(t, "docker run --pull never $APP", "No such image")

	d.run(t, "docker run -d --name job -p 5353:53/udp $APP sh -c 'echo before; until [ -e /tmp/go ]; do sleep 0.1; done; sleep 1; echo after; exit 9'; docker exec job touch /tmp/go")
	restartServer(t, d.b)
	eventually(t, "the endpoint reaches the machines again", 2*time.Minute, func() (bool, string) {
		out, _ := d.try(t, "docker wait job; docker logs -f job; docker logs my_web")
		return out == "9\nbefore\nafter\nstart hi", out
	})
	d.b.run(t, 3*time.Minute, "vm", "restart", vm.ID)
	answers()
	d.prints(t, "curl --silent --max-time 1 http://"+address+":81/ || echo $?", "28")

	d.refused(t, "docker run --rm -v files:/files $APP true", "volume files is in use by container my_web")
	d.prints(t, "docker stop my_web; docker run --rm -v files:/files $APP sh -c 'echo more >>/files/note; chown 999 /files/note'", "my_web")
	d.prints(t, "docker start my_web; docker exec my_web sh -c 'cat /data/note; stat -c %u /data/note'", "my_web\nkept\nmore\n999")
	d.refused(t, "docker rm my_web", "container is running")
	d.refused(t, "docker volume rm files", "volume is in use")
	d.run(t, "docker rm --force my_web job")
	if all := get[[]model.Disk](t, d.b, "disk", "list"); len(all) != 1 || all[0].Name != "files" || all[0].State != model.DiskDetached {
		t.Errorf("got the disks %+v, want files, detached", all)
	}
	d.run(t, "docker volume rm files")
	checkNothingUsed(t, d.b)
}

func (d *developer) testCompose(t *testing.T) {
	const visit = "curl --silent --retry 10 --retry-all-errors --retry-delay 1 --max-time 5 http://$(docker compose port web 80)/cgi-bin/visit"
	d.run(t, "docker compose up --detach --wait")
	d.prints(t, visit, ":1")
	d.prints(t, "docker compose logs web", `web-1 +\| serving`)
	database := d.run(t, "docker inspect -f '{{.NetworkSettings.IPAddress}}' shop-db-1")
	d.prints(t, "docker run --rm $APP sh -c 'echo PING | nc -w 1 "+database+" 6379 || true'", "nc: timed out")

	d.run(t, "docker compose exec -T web sh -c 'echo kept >/anonymous/file'")
	d.run(t, "CLIENTS=200 docker compose up --detach --wait")
	d.prints(t, "docker compose exec -T web cat /anonymous/file", "kept")
	if now := d.run(t, "docker inspect -f '{{.NetworkSettings.IPAddress}}' shop-db-1"); now == database {
		t.Errorf("the database still has the address %s, want a new machine", now)
	}
	d.prints(t, visit, ":2")
	d.prints(t, "docker compose up --no-deps --exit-code-from visitor visitor || echo $?", `.*visitor-1 +\| :3\s.*\n5`)
	d.run(t, "docker compose --profile visit down --volumes")
	d.prints(t, "docker network ls --filter type=custom -q; docker volume ls -q", "")
	checkNothingUsed(t, d.b)
}
