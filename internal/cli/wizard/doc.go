// Package wizard leads from a new server to a first cluster, for the command "pleiad setup".
//
// Its six steps provide an administrator, a host, a subnet, a node image, a tenant with a project,
// and a cluster. Each step looks at what the server has and creates only what is missing, so a
// second run continues where the first one stopped.
//
// The wizard asks a person for whatever the [Plan] leaves open, and offers to repeat a step that
// fails. A script cannot answer, so the wizard checks its plan as soon as there is a login.
//
// The package handles no credentials and writes no files. The caller does that behind the
// interfaces of a [Wizard].
package wizard
