package installer

import (
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

const templateExtension = ".tmpl"

// classify says whether the installer applies a file, and whether it executes it first.
func classify(name string) (isManifest, isTemplate bool) {
	plain, isTemplate := strings.CutSuffix(strings.ToLower(name), templateExtension)
	return folderfile.IsYAML(plain), isTemplate
}

// ReadManifests returns the text of the manifests in an add-on's folder, by path. It refuses
// files that the installer would ignore, apart from those that systems and editors leave.
func ReadManifests(folder fs.FS) (map[string]string, error) {
	manifests := map[string]string{}
	return manifests, folderfile.Walk(folder, "manifests", folderfile.IsLeftover, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if isManifest, _ := classify(name); !isManifest {
			return fmt.Errorf("%s would be ignored; end its name with .yaml, .yml or .json, and then .tmpl for a template, or move it out of manifests/", name)
		}
		manifests[name], err = readManifest(folder, name)
		return err
	})
}

func readManifest(folder fs.FS, name string) (string, error) {
	data, err := userfile.ReadIn(folder, name, userfile.Large)
	if err != nil {
		return "", err
	}
	text, err := input.Text(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}

// CheckManifest renders a manifest with the add-on's default values for a made-up cluster, and
// returns the number of its objects.
func CheckManifest(a *model.AddOn, name, text string) (int, error) {
	if a.WithoutAddresses {
		if _, err := checkManifest(a, name, text, false); err != nil {
			return 0, fmt.Errorf("without addresses: %w", err)
		}
	}

	return checkManifest(a, name, text, true)
}

func checkManifest(a *model.AddOn, name, text string, withAddresses bool) (int, error) {
	content := []byte(text)
	if _, isTemplate := classify(name); isTemplate {
		facts, err := sampleFacts(a)
		if err != nil {
			return 0, err
		}
		if !withAddresses {
			facts.Addresses = nil
		}
		if content, err = execute(path.Base(name), content, facts); err != nil {
			return 0, err
		}
		name += " (after its execution)"
	}
	// Unlike parse, this names the line, and notices objects that have no --- between them.
	if _, isJSON := splitJSON(content); !isJSON {
		if _, err := yamlfile.Documents(name, content); err != nil {
			return 0, err
		}
	}
	objects, err := parse(content)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", name, err)
	}
	return len(objects), nil
}

func sampleFacts(a *model.AddOn) (_ addon.Facts, err error) {
	const id, pem = "0a000000-0000-4000-8000-000000000000", "-----BEGIN SAMPLE-----\nAAAA\n-----END SAMPLE-----\n"
	facts := addon.Facts{
		Cluster: addon.Cluster{
			ID: id, Name: "sample", ProjectID: id, PodCIDR: "10.2.0.0/16", ServiceCIDR: "10.3.0.0/16", Domain: "cluster.local", CA: pem, Nodes: 2,
		},
		AddOns: append([]string{a.Name}, a.Requires...), Token: "token", Certificates: map[string]addon.Certificate{},
	}
	for i := range addon.Addresses(a, nil) {
		facts.Addresses = append(facts.Addresses, fmt.Sprint("192.0.2.", i+1))
	}
	for _, c := range a.Certificates {
		facts.Certificates[c.Name] = addon.Certificate{Certificate: pem, Key: pem}
	}
	facts.Values, err = addon.Values(a, nil)
	return facts, err
}
