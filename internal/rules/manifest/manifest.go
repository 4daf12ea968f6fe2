// Package manifest is the format of the files that describe objects. It is pure.
//
// Each kind of [Document] is a struct, and the only description of its fields. Reading, writing, comparing,
// the JSON Schema and the manual's reference all follow from its tags; see [Field]. A field with the zero
// value is omitted, and leaves the object's value alone, so a field is a pointer if zero is a choice.
package manifest

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/model"
)

// Document is a pointer to the description of one object.
type Document interface {
	// Key identifies the object.
	Key() Key
	header() *Header
}

// Header starts each document.
type Header struct {
	Kind Kind `json:"kind" file:"internal"`
}

func (h *Header) header() *Header { return h }

// Named starts the document of an object that has a name.
type Named struct {
	Header
	Name string `json:"name" file:"required,identifies" doc:"Another name means another object."`
}

// Kind is the type of a document, and the name of its struct.
type Kind string

// Values of Kind.
const (
	KindSet          Kind = "Set"
	KindInstallation Kind = "Installation"
	KindZone         Kind = "Zone"
	KindFlavor       Kind = "Flavor"
	KindTenant       Kind = "Tenant"
	KindQuota        Kind = "Quota"
	KindProject      Kind = "Project"
	KindHost         Kind = "Host"
	KindSubnet       Kind = "Subnet"
	KindImage        Kind = "Image"
	KindClusterType  Kind = "ClusterType"
	KindDisk         Kind = "Disk"
	KindCluster      Kind = "Cluster"
	KindVM           Kind = "VM"
	KindWarmPool     Kind = "WarmPool"
	KindWebhook      Kind = "Webhook"
)

var format = yamlfile.Union{Key: "kind", Types: map[string]reflect.Type{string(KindSet): reflect.TypeFor[Set]()}}

// Kinds are those of objects. Each follows the kinds that it can refer to.
var Kinds = []Kind{
	register[Installation](), register[Zone](), register[Flavor](), register[Tenant](), register[Quota](), register[Project](),
	register[Host](), register[Subnet](), register[Image](), register[ClusterType](),
	register[Disk](), register[Cluster](), register[VM](), register[WarmPool](), register[Webhook](),
}

func register[T any]() Kind {
	t := reflect.TypeFor[T]()
	yamlfile.Register[T](t.Name())
	format.Types[t.Name()] = t
	return Kind(t.Name())
}

// Type returns the struct of the kind's documents.
func (k Kind) Type() reflect.Type { return format.Types[string(k)] }

// New returns an empty document.
func (k Kind) New() Document { return reflect.New(k.Type()).Interface().(Document) }

var unusualNouns = map[Kind]string{KindClusterType: "cluster type", KindVM: "VM", KindWarmPool: "warm pool"}

// Noun returns the kind's name for a sentence.
func (k Kind) Noun() string { return cmp.Or(unusualNouns[k], strings.ToLower(string(k))) }

// Set names the files that are applied together. It describes no object.
type Set struct{ Named }

// Key implements Document.
func (d *Set) Key() Key { return Key{Kind: KindSet, Name: d.Name} }

// Key identifies an object by names.
type Key struct {
	Kind Kind
	// In is the path of the tenant, the project or the cluster that has the object, or the type of a flavor.
	In   string
	Name string
}

// KeyAt is the inverse of Key.Path.
func KeyAt(kind Kind, path string) Key {
	i := strings.LastIndexByte(path, '/')
	if i < 0 || kind == KindHost { // a host without a name goes by its address
		return Key{Kind: kind, Name: path}
	}
	return Key{Kind: kind, In: path[:i], Name: path[i+1:]}
}

// Path returns a text such as acme/web/shop.
func (k Key) Path() string { return joinPath(k.In, k.Name) }

func joinPath(parent, name string) string {
	if parent == "" || name == "" {
		return parent + name
	}
	return parent + "/" + name
}

// String returns a text such as "cluster acme/web/shop".
func (k Key) String() string {
	const longest = 4 * (model.NameLimit + 1)
	return strings.TrimSpace(k.Kind.Noun() + " " + model.ClipBytes(k.Path(), longest))
}

// Folded returns a text that is the same for all spellings of the key.
func (k Key) Folded() string { return strings.ToLower(string(k.Kind) + ":" + k.Path()) }

// Rank is the position of the key's kind in Kinds.
func (k Key) Rank() int { return slices.Index(Kinds, k.Kind) }

// Compare orders keys by their rank and their path.
func (k Key) Compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Rank(), o.Rank()), cmp.Compare(k.In, o.In), cmp.Compare(k.Name, o.Name))
}
