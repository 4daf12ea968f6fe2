package objects

import (
	"cmp"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

// noun connects the stored objects T with their documents D. Each noun's file registers it from init.
type noun[T any, D manifest.Document] struct {
	// kind and path are those of the API.
	kind, path string
	stored     *store.Collection[T]
	id         func(*T) string
	// key returns zero for an object that Pleiad manages by itself.
	key      func(View, *T) manifest.Key
	describe func(View, *T) D
	create   func(View, D) (*Operation, error)

	// The other fields are optional.

	// list replaces stored.
	list func(View) []*T
	// lookup narrows the search for a key.
	lookup func(View, manifest.Key) []*T
	// align gives values that mean the same one spelling in both documents. It can change the fields and the
	// maps of want, and the fields of have.
	align func(v View, object *T, want, have D) error
	// tidy removes from a description what an export should not repeat.
	tidy func(*T, D)
	// unfixed reports whether an object can take a value of a fixed field after all.
	unfixed func(*T, model.Difference) bool
	// update returns nil if it has no operation for the differences. Its path is relative to the object's.
	update func(v View, object *T, want D, changed manifest.Differences) (*Operation, error)
	// remove returns the next operation of a deletion, if a DELETE is not all. Its path is relative too.
	remove func(*T, D) *Operation
	// fault says why an object does not work, and returns the operation that may help, if there is one.
	fault func(*T) (string, *Operation)
}

// anyNoun is a noun without its types.
type anyNoun interface {
	apiKind() string
	all(View) []object
	candidates(View, manifest.Key) []object
	withID(v View, id string) object
	creation(View, manifest.Document) (*Operation, error)
	follow(w *reconcile.Waker, changed func(id string))
}

var nouns = map[manifest.Kind]anyNoun{}

// EntityOf returns how the API identifies the object of a document.
func EntityOf(k manifest.Kind, id string) model.Entity {
	return model.Entity{Kind: nouns[k].apiKind(), ID: id}
}

// Follow reports each change of an object that a document can describe.
func Follow(w *reconcile.Waker, changed func(id string)) {
	for _, n := range nouns {
		n.follow(w, changed)
	}
}

func (n *noun[T, D]) follow(w *reconcile.Waker, changed func(id string)) {
	if n.stored != nil {
		reconcile.Follow(w, n.stored, func(e store.Event[T]) { changed(e.ID) })
	}
}

func (n *noun[T, D]) apiKind() string { return n.kind }

func (n *noun[T, D]) all(v View) []object {
	if n.list != nil {
		return n.bind(v, n.list(v))
	}
	return n.bind(v, listed(v, n.stored, "", ""))
}

func (n *noun[T, D]) candidates(v View, key manifest.Key) []object {
	if n.lookup == nil {
		return n.all(v)
	}
	return n.bind(v, n.lookup(v, key))
}

func (n *noun[T, D]) withID(v View, id string) object {
	if n.stored == nil || id == "" {
		return nil
	}
	if found, err := n.stored.Get(v.Store, id); err == nil {
		return bound[T, D]{n, v, found}
	}
	return nil
}

func (n *noun[T, D]) creation(v View, d manifest.Document) (*Operation, error) {
	return n.create(v, d.(D))
}

func (n *noun[T, D]) bind(v View, values []*T) []object {
	all := make([]object, len(values))
	for i, value := range values {
		all[i] = bound[T, D]{n, v, value}
	}
	return all
}

// object is a stored object of any noun.
type object interface {
	entity() model.Entity
	key() manifest.Key
	export() manifest.Document
	compare(*State) error
	update(want manifest.Document, changed manifest.Differences) (*Operation, error)
	remove(manifest.Document) *Operation
	fault() (string, *Operation)
}

// bound implements object.
type bound[T any, D manifest.Document] struct {
	noun  *noun[T, D]
	view  View
	value *T
}

func (b bound[T, D]) entity() model.Entity {
	return model.Entity{Kind: b.noun.kind, ID: b.noun.id(b.value)}
}

func (b bound[T, D]) key() manifest.Key { return b.noun.key(b.view, b.value) }

func (b bound[T, D]) export() manifest.Document {
	d := b.noun.describe(b.view, b.value)
	if b.noun.tidy != nil {
		b.noun.tidy(b.value, d)
	}
	return d
}

func (b bound[T, D]) compare(s *State) error {
	have := b.noun.describe(b.view, b.value)
	if b.noun.align != nil {
		if err := b.noun.align(b.view, b.value, s.want.(D), have); err != nil {
			return err
		}
	}
	s.Current = have
	s.Changed, s.Ignored = manifest.Compare(s.want, have)
	for i, d := range s.Changed {
		if b.noun.unfixed != nil && b.noun.unfixed(b.value, d) {
			s.Changed[i].Fixed = false
		}
	}
	return nil
}

// update changes the roles last, because the user may lose their own.
func (b bound[T, D]) update(want manifest.Document, changed manifest.Differences) (op *Operation, err error) {
	if b.noun.update != nil {
		op, err = b.noun.update(b.view, b.value, want.(D), changed)
	}
	return b.located(cmp.Or(op,
		post("/set_security_groups", model.ResourceList[string]{Items: manifest.Carry[manifest.Groups](want).SecurityGroups}).
			says("set the security groups").removing(changed.In("securityGroups")),
		post("/iam", manifest.Carry[manifest.Access](want).Bindings()).says("set the roles").removing(changed.In("roles")),
	)), err
}

func (b bound[T, D]) remove(d manifest.Document) *Operation {
	if b.noun.remove != nil {
		return b.located(b.noun.remove(b.value, d.(D)))
	}
	return b.located(deletion(model.EffectDelete, "delete the "+d.Key().Kind.Noun()))
}

func (b bound[T, D]) fault() (string, *Operation) {
	if b.noun.fault == nil {
		return "", nil
	}
	why, op := b.noun.fault(b.value)
	return why, b.located(op)
}

func (b bound[T, D]) located(op *Operation) *Operation {
	if op != nil {
		op.Path = b.noun.path + "/" + b.entity().ID + op.Path
	}
	return op
}
