package host

// cluster is the smallest one of a type that shows what its nodes need from a host. Its name is "first".
type cluster struct {
	// image is the name of its file, without ".tar".
	image string
	// flags are those of "cluster create".
	flags string
	// prepare runs on the host before it is registered with the settings in metadata.
	prepare, metadata string
	// trial runs a trial node first.
	trial bool
	// write stores something in the cluster, and read succeeds if that is there.
	write, read string
}

// It is also backed up, because a scheduled backup can fail while the host boots, and is then repeated only after minutes.
var postgresql = cluster{
	image: "postgresql",
	trial: true,
	flags: "--type postgresql --control-plane 1",
	write: `pleiad cluster connect first -- -c "CREATE TABLE notes AS SELECT 'kept' AS body"`,
	read: `pleiad cluster connect first -- -tAc 'SELECT body FROM notes' | grep -x kept
		pleiad --non-interactive cluster backup create first`,
}

// The service runs on the manager, so that only the routing mesh can make the worker answer.
var swarm = cluster{
	image:    "swarm",
	flags:    "--type swarm --worker-count 1 --converged",
	prepare:  "modprobe ip_vs; echo ip_vs >/etc/modules-load.d/ip_vs.conf",
	metadata: "routing-mesh=true",
	write: `eval "$(pleiad cluster env first)"
		mkdir web; cp /usr/bin/busybox web; echo kept >web/index.html
		tar -C web -c . | docker import - web
		docker service create --detach --name web --no-resolve-image --constraint node.role==manager --publish 8080:80 web /busybox httpd -f`,
	read: `eval "$(pleiad cluster env first)"
		worker=$(docker node inspect --format '{{.Status.Addr}}' $(docker node ls --quiet --filter role=worker))
		curl --silent --show-error --max-time 30 http://$worker:8080 | grep -x kept`,
}

// A cluster is healthy only while a pod answers DNS queries from each node, through its Service.
var kubernetes = cluster{
	image: "kubernetes",
	flags: "--type kubernetes --worker-count 1",
	write: `pleiad cluster connect first -- create configmap notes --from-literal body=kept`,
	read: `pleiad cluster connect first -- get configmap notes -o 'jsonpath={.data.body}' | grep -x kept
		pleiad cluster connect first -- wait --namespace kube-system --for condition=Ready pods --all`,
}

// shell returns a script that runs another one where pleiad is logged in.
type shell func(script string) string

// use writes to a cluster that is READY, and reads it back.
func (m *machine) use(c cluster, in shell) {
	m.t.Helper()
	m.run(in(c.write))
	m.awaitHealth(c, in)
}

// awaitHealth waits until a cluster has what use wrote, and no problem.
func (m *machine) awaitHealth(c cluster, in shell) {
	m.t.Helper()
	m.await(in(c.read))
	m.await(in("pleiad cluster check first"))
}
