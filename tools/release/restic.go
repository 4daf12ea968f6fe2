package main

import (
	"context"
	"path/filepath"
	"strings"
)

// resticDir is the module that pins restic, which servers run for the backups of VMs, disks and volumes.
const resticDir = "tools/restic"

func resticProgram(work, arch string) string {
	return filepath.Join(work, "restic-"+arch, "restic")
}

func resticLicenses(work string) string { return filepath.Join(work, "restic-"+licensesName) }
func resticSBOM(work string) string     { return filepath.Join(work, "restic.cdx.json") }

// compileRestic links it statically, because servers also send it to nodes.
func (r *release) compileRestic(ctx context.Context) error {
	var programs []string
	for _, platform := range r.platforms {
		arch, isServer := strings.CutPrefix(platform, "linux/")
		if !isServer {
			continue
		}

		program, err := filepath.Abs(resticProgram(r.work, arch)) // go changes its directory
		if err != nil {
			return err
		}

		env := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch}
		args := []string{"-C", resticDir, "build", "-trimpath", "-ldflags", "-s -w", "-o", program, "github.com/restic/restic/cmd/restic"}
		if _, err := output(ctx, env, "go", args...); err != nil {
			return err
		}
		programs = append(programs, program)
	}

	if len(programs) == 0 {
		return nil
	}

	components, licenses, err := goDependencies(ctx, resticDir, programs)
	if err != nil {
		return err
	}
	if err := r.writeSBOM(resticSBOM(r.work), module+"/"+resticDir, components); err != nil {
		return err
	}
	return write(resticLicenses(r.work), licenses)
}

// resticFiles returns those in a server's package.
func (r *release) resticFiles(arch string) []file {
	return []file{
		{resticProgram(r.work, arch), "lib/pleiad/restic", true},
		{source: resticLicenses(r.work), name: docDir + "restic-" + licensesName},
		{source: resticSBOM(r.work), name: docDir + "restic-sbom.cdx.json"},
	}
}
