package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/test/noderoot"
)

const (
	// containerRuns is the number of containers of each sort.
	containerRuns = 5
	benchImage    = "busybox:bench"
	firstLine     = "hello\n"
)

// dockerClient runs Debian's docker against one endpoint.
type dockerClient struct {
	runner
	program string
}

// containers compares "docker run" in a project, with and without a spare machine, with the same command on a swarm's node.
func (b *bench) containers(ctx context.Context) error { return onDevbox(ctx, b, timeContainers) }

func timeContainers(ctx context.Context, b *bench, c *client.Client, _ string) error {
	ours, plain, err := prepareDocker(ctx, b, c)
	if err != nil {
		return err
	}
	var took [3][]float64 // on the swarm's node, without a spare, and with one
	for range containerRuns {
		for i, d := range []dockerClient{plain, ours, ours} {
			s, err := timeWithSpares(ctx, c, d, i/2)
			if err != nil {
				return err
			}
			took[i] = append(took[i], s)
		}
	}
	base, without, with := median(took[0]), median(took[1]), median(took[2])
	baseline := fmt.Sprintf("on a swarm's node %.2f s", base)
	label := fmt.Sprintf("docker run to its first line with a spare machine, median of %d", containerRuns)
	b.table.add(row{label, fmt.Sprintf("%.2f s", with), baseline, ratio(with, base), "2 s"})
	b.table.add(row{"  without a spare machine", fmt.Sprintf("%.2f s", without), baseline, ratio(without, base), ""})
	return nil
}

// prepareDocker creates a swarm of one node, and returns clients for the project and for that node. Both have the image.
func prepareDocker(ctx context.Context, b *bench, c *client.Client) (ours, plain dockerClient, _ error) {
	files := strings.Fields(b.kindImages)
	i := slices.IndexFunc(files, func(file string) bool { return strings.HasPrefix(filepath.Base(file), "swarm") })
	if i < 0 {
		return ours, plain, errors.New("-kind-images has no image of swarms")
	}
	root, err1 := noderoot.Unpack(ctx, files[i], b.path("swarm"))
	_, err2 := uploadKind(ctx, c, files[i])
	project, err3 := onlyProject(ctx, c)
	if err := errors.Join(err1, err2, err3); err != nil {
		return ours, plain, err
	}
	swarm, err := awaitTask(ctx, c)(c.Clusters.Create(ctx, project, types.ClusterCreateSpec{Name: "plain", Type: string(types.Swarm), WorkerCount: new(0)}))
	if err != nil {
		return ours, plain, err
	}
	forProject, err1 := c.Projects.DockerCredential(ctx, project)
	forSwarm, err2 := c.Clusters.Credential(ctx, swarm)
	if err := errors.Join(err1, err2); err != nil {
		return ours, plain, err
	}
	ours, err1 = newDockerClient(ctx, b, root, "project", forProject)
	plain, err2 = newDockerClient(ctx, b, root, "node", forSwarm)
	return ours, plain, errors.Join(err1, err2)
}

// newDockerClient also imports the image.
func newDockerClient(ctx context.Context, b *bench, root noderoot.Root, name string, c *types.ClusterCredential) (dockerClient, error) {
	dir := b.path(name)
	d := dockerClient{runner{b.raw, []string{"DOCKER_HOST=" + c.Endpoint, "DOCKER_TLS_VERIFY=1", "DOCKER_CERT_PATH=" + dir, "DOCKER_CONFIG=" + dir}}, root.Docker()}
	layer, err := root.Layer(ctx, "/usr/bin/busybox")
	err = errors.Join(err, os.Mkdir(dir, 0o700))
	for file, content := range map[string]string{"ca.pem": c.CA, "cert.pem": c.Certificate, "key.pem": c.Key, "layer.tar": string(layer)} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, file), []byte(content), 0o600))
	}
	if err == nil {
		_, err = d.output(d.command(ctx, d.program, "import", filepath.Join(dir, "layer.tar"), benchImage))
	}
	return d, err
}

// timeWithSpares returns the seconds from the start of "docker run" to the container's first line.
func timeWithSpares(ctx context.Context, c *client.Client, d dockerClient, spares int) (float64, error) {
	done := awaitTask(ctx, c)
	template := types.ClusterCreateSpec{Name: "machines", Type: string(types.Swarm)}
	pool, err := done(c.WarmPools.Create(ctx, types.WarmPoolCreateSpec{ClusterCreateSpec: template, SpareRole: "container", Size: spares}))
	if err != nil {
		return 0, err
	}
	if err := awaitFilled(ctx, c, pool); err != nil {
		return 0, err
	}
	cmd := d.command(ctx, d.program, "run", "--rm", benchImage, "echo", strings.TrimSpace(firstLine))
	out, err := cmd.StdoutPipe()
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	line, _ := bufio.NewReader(out).ReadString('\n')
	took := time.Since(began).Seconds()
	if err := cmd.Wait(); err != nil || line != firstLine {
		return 0, errors.Join(err, fmt.Errorf("docker run printed %q, want %q; see the -raw log", line, firstLine))
	}
	_, err = done(c.WarmPools.Delete(ctx, pool))
	return took, err
}
