package installer

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// Annotations in manifests.
const (
	annotationKeep      = "pleiad.io/keep"
	annotationCondition = "pleiad.io/ready-condition"
)

// keptKinds are never deleted, because users' data would be deleted with them.
var keptKinds = []string{"Namespace", "CustomResourceDefinition", "PersistentVolumeClaim", "PersistentVolume"}

// ref identifies an object in the cluster.
type ref struct{ APIVersion, Kind, Namespace, Name string }

func (r ref) String() string { return r.Kind + " " + path.Join(r.Namespace, r.Name) }

// same ignores the version of the API, which an upgrade may change.
func (r ref) same(o ref) bool {
	r.APIVersion, o.APIVersion = path.Dir(r.APIVersion), path.Dir(o.APIVersion)
	return r == o
}

// object is one document of a manifest.
type object struct {
	ref
	labels, annotations map[string]string
	content             []byte // JSON
}

func (o object) kept() bool { return isKept(o.ref, o.annotations) }

func isKept(r ref, annotations map[string]string) bool {
	return slices.Contains(keptKinds, r.Kind) || annotations[annotationKeep] == "true"
}

var functions = template.FuncMap{
	"quote": func(v any) (string, error) {
		text, err := json.Marshal(v)
		return string(text), err
	},
	"base64": func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) },
	"sha256": func(s string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(s))) },
	"join":   func(separator string, list []string) string { return strings.Join(list, separator) },
	"split":  func(separator, s string) []string { return strings.Split(s, separator) },
	"mul":    func(a, b int64) int64 { return a * b },
	"has":    func(item string, list []string) bool { return slices.Contains(list, item) },
}

// render returns the objects of an add-on, in the order of its files.
func render(addOns fs.FS, name string, facts addon.Facts) ([]object, error) {
	facts.Values = restoreTypes(facts.Values)
	var all []object
	err := folderfile.Walk(addOns, name+"/manifests", folderfile.IsLeftover, func(file string, d fs.DirEntry, err error) error {
		isManifest, isTemplate := classify(file)
		if err != nil || d.IsDir() || !isManifest {
			return err
		}
		content, err := readManifest(addOns, file)
		text := []byte(content)
		if err == nil && isTemplate {
			text, err = execute(path.Base(file), text, facts)
		}
		if err != nil {
			return err
		}
		objects, err := parse(text)
		if err != nil {
			return fmt.Errorf("%s: %w", path.Base(file), err)
		}
		all = append(all, objects...)
		return nil
	})
	return all, err
}

// restoreTypes gives integers and lists the types that they had before they were sent as JSON.
func restoreTypes(values map[string]any) map[string]any {
	out := make(map[string]any, len(values))
	for name, value := range values {
		switch v := value.(type) {
		case float64:
			value = int64(v)
		case []any:
			list := make([]string, len(v))
			for i, item := range v {
				list[i] = fmt.Sprint(item)
			}
			value = list
		}
		out[name] = value
	}
	return out
}

func execute(name string, text []byte, facts addon.Facts) ([]byte, error) {
	t, err := template.New(name).Option("missingkey=error").Funcs(functions).Parse(string(text))
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = t.Execute(&out, facts)
	return out.Bytes(), err
}

var separator = regexp.MustCompile(`(?m)^(---|\.\.\.)(\s|$)`)

func parse(text []byte) ([]object, error) {
	documents, isJSON := splitJSON(text)
	if !isJSON {
		for i, document := range separator.Split(string(text), -1) {
			content, err := yaml.YAMLToJSON([]byte(document))
			if err != nil {
				return nil, fmt.Errorf("document %d: %w", i+1, err)
			}
			documents = append(documents, content)
		}
	}
	return parseAll("document", documents)
}

// splitJSON returns the values of a text that is JSON, which needs no separators between them.
func splitJSON(text []byte) (documents []json.RawMessage, isJSON bool) {
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var document json.RawMessage
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return documents, true
		} else if err != nil {
			return nil, false
		}
		documents = append(documents, document)
	}
}

func parseAll(noun string, documents []json.RawMessage) ([]object, error) {
	var all []object
	for i, document := range documents {
		objects, err := parseDocument(document)
		if err != nil {
			return nil, fmt.Errorf("%s %d: %w", noun, i+1, err)
		}
		all = append(all, objects...)
	}
	return all, nil
}

// parseDocument returns one object, none for an empty document, or the items of a List, which is
// how kubectl prints several objects.
func parseDocument(content []byte) ([]object, error) {
	var head *struct {
		APIVersion, Kind string
		Metadata         struct {
			Namespace, Name     string
			Labels, Annotations map[string]string
		}
	}
	err := json.Unmarshal(content, &head)
	var mismatch *json.UnmarshalTypeError
	switch {
	case errors.As(err, &mismatch) && mismatch.Field == "":
		return nil, fmt.Errorf("got a single %s, want an object with apiVersion, kind and metadata", mismatch.Value)
	case errors.As(err, &mismatch) && mismatch.Type.String() == "string":
		return nil, fmt.Errorf("%s: got a %s, want text; put it in quotes", strings.ToLower(mismatch.Field), mismatch.Value)
	case err != nil || head == nil:
		return nil, err
	}
	if head.APIVersion == "v1" && head.Kind == "List" {
		var list struct{ Items []json.RawMessage }
		if err := json.Unmarshal(content, &list); err != nil {
			return nil, err
		}
		return parseAll("item", list.Items)
	}
	if head.APIVersion == "" || head.Kind == "" || head.Metadata.Name == "" {
		return nil, errors.New("apiVersion, kind and metadata.name are required")
	}
	return []object{{ref{head.APIVersion, head.Kind, head.Metadata.Namespace, head.Metadata.Name}, head.Metadata.Labels, head.Metadata.Annotations, content}}, nil
}
