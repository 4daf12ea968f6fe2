// Package nodeimage builds node images: the root file systems from which
// hypervisors start the nodes of a cluster. An image contains everything that a
// node runs, so that creating a cluster downloads nothing.
//
// A recipe, such as the embedded folder kubernetes, lists a Debian release, Go
// modules with their exact versions and checksums, files, and the container images
// to preload. Build turns one release of a recipe into one file, whose format the
// package archive describes. It needs a Debian mirror, by default the apt sources of
// this machine, and the Go module proxy from "go env". The image records neither.
//
// Kubernetes can also be built in a version that the recipe does not pin, and from the programs and
// container images that the projects release, which upstream.yaml lists. An operator's recipe.yaml
// overrides components, and adds software in the way of a kind's folder.
//
// A build has five stages: the Debian base, the components (in parallel with the
// base), the node (base, binaries, files and unpacked container images), the machine
// (a disk that boots the node, only for VMs), and the payloads of each format, which
// add the agent. The cache stores the result of each stage under a
// hash of its inputs: its part of the recipe, the version of Go, and the results of
// the stages before. If a stage is rebuilt with the same result, the later ones are
// not. The Debian base keeps the package versions of the day it was built until
// Options.Refresh rebuilds it. The cache has one result per stage and release, about
// 2 GB, or 4 GB with disks, and Go's own build cache grows by 3 GB.
//
// The folder of a kind has a recipe.yaml instead, and compiles only the agent. Its stages are
// the sources, a Debian base that all folders share, the packages, the node, and then the same
// machine and payloads. The kind's definition goes only into the manifest.
//
// Building requires root, to set file owners and to mount file systems. Each kind has its own
// part of the cache, which serves one build at a time; others wait. Build terminates all processes that it
// started before it returns, also when its context is cancelled.
package nodeimage
