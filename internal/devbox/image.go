package devbox

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// nodeImage is the file from which a devbox creates its cluster.
type nodeImage struct {
	// File is an absolute path.
	File string
	// Name is the image's name on the server. Each build has another.
	Name string
	// Type is the type of its clusters, in capitals.
	Type string

	sum string
	// example is a command of the cluster's own client, or empty.
	example string
}

// nameSuffix ends the name of an image that a devbox has uploaded. It is the start of the image's checksum.
func nameSuffix(sum string) string { return fmt.Sprintf("-%.8s", sum) }

func readImage(name string) (nodeImage, error) {
	path, err := filepath.Abs(name)
	if err != nil {
		return nodeImage{}, err
	}

	file, err := os.Open(path)
	if err != nil {
		return nodeImage{}, err
	}
	defer file.Close()

	manifest, err := archive.ReadManifest(file)
	if err != nil {
		return nodeImage{}, fmt.Errorf(`%s: %w; pass --image with a file from "pleiad image build"`, name, err)
	}

	image := nodeImage{File: path, Type: manifest.Kind}
	if image.IsKubernetes() {
		image.example = "kubectl get nodes"
	} else if k, err := declared.Load(manifest.Definition); err == nil { // the server explains a bad definition
		image.example = k.Describe().Example
	}

	if image.sum, err = fileSum(path); err != nil {
		return nodeImage{}, err
	}
	image.Name = strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)) + nameSuffix(image.sum)

	return image, nil
}

// IsKubernetes reports whether the image is for Kubernetes.
func (i nodeImage) IsKubernetes() bool { return i.Type == "KUBERNETES" }

// TypeName returns the type as people write it.
func (i nodeImage) TypeName() string { return strings.ToLower(i.Type) }
