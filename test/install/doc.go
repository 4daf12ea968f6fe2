// Package install tests what people get: the files of a release, and the way from a package or from
// "go install" to a running cluster. Run the tests with `make release-test`,
// `make test-install` and `make test-windows`.
package install
