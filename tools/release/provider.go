package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

const providerName = "terraform-provider-pleiad"

// sourceNotice is what the MPL of the plugin framework requires.
const sourceNotice = "The source of each module below is at https://pkg.go.dev/ followed by its name.\n\n"

// packProviders writes the provider's SBOM, and an archive for each platform, named as a mirror of providers expects.
func (r *release) packProviders(ctx context.Context) error {
	programs, err := r.compileProviders(ctx)
	if err != nil {
		return err
	}
	components, texts, err := goDependencies(ctx, "provider", slices.Collect(maps.Values(programs)))
	if err != nil {
		return err
	}
	stem, licenses := filepath.Join(r.out, providerName+"_"+r.version), filepath.Join(r.work, "provider-licenses")
	if err := errors.Join(r.writeSBOM(stem+".cdx.json", module+"/provider", components), write(licenses, append([]byte(sourceNotice), texts...))); err != nil {
		return err
	}
	for platform, program := range programs {
		name := providerName + "_v" + r.version
		if strings.HasPrefix(platform, "windows/") {
			name += ".exe"
		}
		content, err := r.zipOf("", []file{{program, name, true}, {source: "LICENSE", name: "LICENSE"}, {source: licenses, name: licensesName}})
		if err != nil {
			return err
		}
		if err := write(stem+"_"+strings.ReplaceAll(platform, "/", "_")+".zip", content); err != nil {
			return err
		}
	}
	return nil
}

func (r *release) compileProviders(ctx context.Context) (map[string]string, error) {
	work, err := filepath.Abs(r.work)
	if err != nil {
		return nil, err
	}
	programs := map[string]string{}
	for _, platform := range r.platforms {
		fmt.Println("compiling the provider for", platform)
		system, arch, _ := strings.Cut(platform, "/")
		programs[platform] = filepath.Join(work, "provider-"+system+"-"+arch)
		env := []string{"CGO_ENABLED=0", "GOOS=" + system, "GOARCH=" + arch}
		if _, err := output(ctx, env, "go", "-C", "provider", "build", "-trimpath", "-ldflags", "-s -w", "-o", programs[platform], "."); err != nil {
			return nil, err
		}
	}
	return programs, nil
}
