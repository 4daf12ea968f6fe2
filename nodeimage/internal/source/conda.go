package source

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
)

// condaPlatforms maps Go's names of architectures to conda's.
var condaPlatforms = map[string]string{"amd64": "linux-64", "arm64": "linux-aarch64"}

// condaPackage is the metadata of a conda package.
type condaPackage struct {
	// from info/index.json
	Version  string `json:"version"`
	License  string `json:"license"`
	Platform string `json:"subdir"`
	// from info/paths.json
	Paths []struct {
		Path        string `json:"_path"`
		Placeholder string `json:"prefix_placeholder"`
		Mode        string `json:"file_mode"`
	} `json:"paths"`
}

// readConda returns the metadata in an extracted archive, which is empty for other archives.
func readConda(tree fs.FS, arch string) (condaPackage, error) {
	var p condaPackage
	for _, name := range []string{"info/index.json", "info/paths.json"} {
		data, err := fs.ReadFile(tree, name)
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err == nil {
			err = json.Unmarshal(data, &p)
		}
		if err != nil {
			return p, fmt.Errorf("%s: %w", name, err)
		}
	}
	if p.Platform != "" && p.Platform != "noarch" && p.Platform != condaPlatforms[arch] {
		return p, fmt.Errorf("the conda package is for %s, and this machine needs %s; name another with --source", p.Platform, condaPlatforms[arch])
	}
	return p, nil
}

// rewritten returns the files in which conda replaces its prefix when it installs them.
func (p condaPackage) rewritten() map[string]bool {
	files := map[string]bool{}
	for _, f := range p.Paths {
		files[f.Path] = f.Placeholder != ""
	}
	return files
}
