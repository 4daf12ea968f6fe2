package store

import (
	"bytes"
	"hash/maphash"
	"reflect"
	"slices"
)

const (
	internSlots = 1 << 15
	// maxInterned keeps the interner from holding on to large values of deleted objects.
	maxInterned = 8 << 10
)

var internSeed = maphash.MakeSeed()

// interner lets cached objects share equal strings and byte slices. Most of a node's plan and
// report is the same in every cluster, or on every node of its cluster. Each slot has the latest
// value with its hash, so nothing needs to be removed. It is not safe for concurrent use.
type interner struct {
	strings [internSlots]string
	bytes   [internSlots][]byte
}

// compact shrinks a decoded object, which must not be modified afterwards.
func (in *interner) compact(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer:
		in.compact(v.Elem())
	case !v.CanSet(): // nil or unexported
	case kind == reflect.Struct:
		for i := range v.NumField() {
			in.compact(v.Field(i))
		}
	case kind == reflect.String:
		v.SetString(in.sharedString(v.String()))
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		v.SetBytes(in.sharedBytes(v.Bytes()))
	case kind == reflect.Slice:
		if n := v.Len(); n < v.Cap() { // the decoder grows slices by doubling
			v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, n), v))
		}
		for i := range v.Len() {
			in.compact(v.Index(i))
		}
	}
}

func (in *interner) sharedString(s string) string {
	if s == "" || len(s) > maxInterned {
		return s
	}
	slot := &in.strings[maphash.String(internSeed, s)%internSlots]
	if *slot != s {
		*slot = s
	}
	return *slot
}

func (in *interner) sharedBytes(b []byte) []byte {
	if len(b) == 0 || len(b) > maxInterned {
		return b
	}
	slot := &in.bytes[maphash.Bytes(internSeed, b)%internSlots]
	if !bytes.Equal(*slot, b) {
		*slot = slices.Clip(b)
	}
	return *slot
}
