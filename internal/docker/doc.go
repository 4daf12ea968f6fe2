// Package docker serves Docker's API for a project, and runs each container in a machine of its own.
//
// A machine is a solo node with a real Docker Engine, which the endpoint reaches through the node's agent.
// That Engine runs the container and keeps its state, logs and exit code, so most requests are passed on
// unchanged, and a restart of the server loses nothing. The endpoint adds what spans machines:
//
//   - names and lists of containers, from a record for each machine;
//   - volumes, which are persistent disks, and move to a container when it starts;
//   - networks, which a reconciler writes into the plans of their members' machines;
//   - images. The server must not connect to a host that a tenant names, so a machine pulls them on an
//     errand. Package imagecache keeps what it brings back.
//
// Users can be root in a machine, so its answers are limited in size, and trusted only about its own container.
package docker
