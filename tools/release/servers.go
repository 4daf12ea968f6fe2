package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm"
)

const (
	packageDir   = "deploy/package/"
	unitSource   = packageDir + "pleiad.service"
	unitName     = "lib/systemd/system/pleiad.service"
	settingsFile = packageDir + "server.yaml"
	docDir       = "share/doc/pleiad/"
	downloadsDir = "share/pleiad/downloads/"
)

// packServers writes the archives and packages of the server.
func (r *release) packServers(ctx context.Context) error {
	shared, err := r.sharedFiles(ctx)
	if err != nil {
		return err
	}
	for _, platform := range r.platforms {
		arch, isServer := strings.CutPrefix(platform, "linux/")
		if !isServer {
			continue
		}
		contents := []file{{r.programs[platform], "bin/pleiad", true}}
		for _, program := range r.nodePrograms[platform] {
			contents = append(contents, file{program, "lib/pleiad/" + filepath.Base(program), true})
		}
		contents = slices.Concat(contents, r.resticFiles(arch), shared)
		for _, format := range r.formats {
			pack := r.serverPackage
			if format == "tar" {
				pack = r.serverArchive
			}
			name, content, err := pack(format, arch, slices.Clone(contents))
			if err != nil {
				return fmt.Errorf("%s for %s: %w", format, platform, err)
			}
			if err := write(filepath.Join(r.out, name), content); err != nil {
				return err
			}
		}
	}
	return nil
}

// sharedFiles returns the files of every format and architecture, relative to /usr or /usr/local.
func (r *release) sharedFiles(ctx context.Context) ([]file, error) {
	all, err := r.manualFiles(ctx)
	if err != nil {
		return nil, err
	}
	manifests, err := addOnManifests(ctx)
	if err != nil {
		return nil, err
	}
	all = append(all, manifests...)
	add := func(source, name string) { all = append(all, file{source: source, name: name}) }
	add(packageDir+"sysusers.conf", "lib/sysusers.d/pleiad.conf")
	add(r.completion("bash"), "share/bash-completion/completions/pleiad")
	add(r.completion("fish"), "share/fish/vendor_completions.d/pleiad.fish")
	changelog := filepath.Join(r.work, "changelog.gz")
	if err := gzipFile("CHANGELOG.md", changelog); err != nil {
		return nil, err
	}
	add(changelog, docDir+"changelog.gz")
	add(r.licensesFile(), docDir+licensesName)
	add(r.sbomFile(), docDir+"sbom.cdx.json")
	add(r.indexFile(), downloadsDir+"index.json")
	for _, platform := range r.platforms {
		add(filepath.Join(r.out, r.clientArchive(platform)), downloadsDir+r.clientArchive(platform))
	}
	for _, p := range r.machinePackages {
		add(filepath.Join(r.out, p.Name), downloadsDir+p.Name)
	}
	for _, name := range []string{"alerts.yaml", "dashboard.json"} {
		add("deploy/monitoring/"+name, "share/pleiad/monitoring/"+name)
	}
	pages, err := os.ReadDir(filepath.Join(r.out, "man"))
	if err != nil {
		return nil, err
	}
	for _, page := range pages {
		compressed := filepath.Join(r.work, "man", page.Name()+".gz")
		if err := gzipFile(filepath.Join(r.out, "man", page.Name()), compressed); err != nil {
			return nil, err
		}
		add(compressed, "share/man/man1/"+page.Name()+".gz")
	}
	return all, nil
}

// serverArchive returns an archive for /usr/local.
func (r *release) serverArchive(_, arch string, contents []file) (name string, content []byte, err error) {
	unit, err := os.ReadFile(unitSource)
	if err != nil {
		return "", nil, err
	}
	localUnit := filepath.Join(r.work, "pleiad.service")
	if err := write(localUnit, bytes.ReplaceAll(unit, []byte("/usr/bin/"), []byte("/usr/local/bin/"))); err != nil {
		return "", nil, err
	}
	top := "pleiad_" + r.version + "_linux_" + arch
	content, err = r.tarOf(top, append(contents,
		file{source: "LICENSE", name: docDir + "copyright"},
		file{source: localUnit, name: unitName},
		file{source: settingsFile, name: docDir + "server.yaml"},
		file{source: r.completion("zsh"), name: "share/zsh/site-functions/_pleiad"}))
	return top + ".tar.gz", content, err
}

// ownDirs returns the directories of a package that no other package uses.
func ownDirs(contents []file) []string {
	dirs := []string{"/etc/pleiad"}
	for _, f := range contents {
		for dir := path.Dir(f.name); strings.Contains(dir+"/", "/pleiad/"); dir = path.Dir(dir) {
			dirs = append(dirs, "/usr/"+dir)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

func (r *release) packageInfo(name, arch, description string) *nfpm.Info {
	return &nfpm.Info{
		Name: name, Version: r.version, Arch: arch, MTime: r.date, DisableGlobbing: true,
		Section: "admin", Priority: "optional", License: "Apache-2.0",
		Maintainer: "The Pleiad project", Homepage: "https://github.com/pleiad/pleiad", Description: description,
	}
}

// serverPackage returns a .deb or an .rpm.
func (r *release) serverPackage(format, arch string, contents []file) (name string, content []byte, err error) {
	zsh := map[string]string{"deb": "vendor-completions", "rpm": "site-functions"}[format]
	contents = append(contents, file{source: unitSource, name: unitName}, file{source: r.completion("zsh"), name: "share/zsh/" + zsh + "/_pleiad"})
	license := map[string]string{"deb": packageDir + "copyright", "rpm": "LICENSE"}[format] // Debian has the text itself
	contents = append(contents, file{source: license, name: docDir + "copyright"})
	info := r.packageInfo("pleiad", arch, "Self-service clusters on vSphere, KVM, LXD and Incus hosts\n"+
		"Teams create clusters of Kubernetes, Swarm, Nomad, Mesos, PostgreSQL, Valkey,\nCassandra, MongoDB, Kafka, Hadoop, Spark, or a kind of their own, within quotas.\n"+
		"This package contains the server with its web page, and the command line.")
	info.Depends, info.Recommends = []string{"systemd"}, []string{"ca-certificates", "logrotate"}
	if format == "deb" { // for "image build", which needs Debian
		info.Recommends = append(info.Recommends, "mmdebstrap", "squashfs-tools")
		info.Suggests = []string{"dosfstools", "e2fsprogs", "fdisk", "mtools", "qemu-utils"}
	}
	info.Scripts = nfpm.Scripts{PostInstall: packageDir + "postinstall.sh", PreRemove: packageDir + "preremove.sh", PostRemove: packageDir + "postremove.sh"}
	info.RPM.BuildHost = "localhost"
	add := func(source, target, kind string, mode os.FileMode) {
		info.Contents = append(info.Contents, &files.Content{Source: source, Destination: target, Type: kind, FileInfo: &files.ContentFileInfo{Mode: mode, MTime: r.date}})
	}
	// rpm removes only the directories that a package lists.
	for _, dir := range ownDirs(contents) {
		add("", dir, files.TypeDir, 0o755)
	}
	add(settingsFile, "/etc/pleiad/server.yaml", files.TypeConfigNoReplace, 0o644)
	add(packageDir+"logrotate", "/etc/logrotate.d/pleiad", files.TypeConfigNoReplace, 0o644)
	for _, f := range contents {
		add(f.source, "/usr/"+f.name, files.TypeFile, f.mode())
	}
	packager, err := nfpm.Get(format)
	if err != nil {
		return "", nil, err
	}
	var out bytes.Buffer
	info = nfpm.WithDefaults(info)
	name = packager.ConventionalFileName(info)
	err = packager.Package(info, &out)
	return name, out.Bytes(), err
}
