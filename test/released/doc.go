// Package released checks that programs which were written for a release keep working.
//
// The surface of a program is a set of facts, such as "this route answers 201" or "this command
// has the flag --name". testdata has the surface of each release, recorded from its commit. The
// test observes today's program in the same way, and fails for each fact that no longer holds.
// New facts pass.
//
// To observe a program, the test compiles its cmd/pleiad together with testdata/probe, which adds
// a server with simulated hosts. It then runs testdata/scenario.txt against that server.
package released
