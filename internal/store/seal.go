package store

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// KeyID identifies a sealing key: the first four bytes of its SHA-256.
type KeyID [4]byte

// String returns the id in hexadecimal.
func (id KeyID) String() string { return hex.EncodeToString(id[:]) }

// ParseKeyID parses the hexadecimal form of a key id.
func ParseKeyID(text string) (KeyID, error) {
	var id KeyID
	if b, err := hex.DecodeString(text); err != nil || copy(id[:], b) != len(id) || len(b) != len(id) {
		return id, fmt.Errorf("store: %q is not the id of a sealing key", text)
	}
	return id, nil
}

// Sealer holds the keys that encrypt the store's values. Never keep these keys in that
// store or in its backups.
type Sealer interface {
	// Sealing returns the key that should encrypt new values. The store starts to use it
	// once all servers have it. The error wraps ErrKeyMissing if there is no key.
	Sealing() (KeyID, cipher.AEAD, error)
	// Opening returns the key with this id, to decrypt values. The error wraps
	// ErrKeyMissing if the Sealer does not have it.
	Opening(KeyID) (cipher.AEAD, error)
	// Keys returns the ids of all keys.
	Keys() []KeyID
	// Refresh reads the keys again. After an error, the previous keys remain in use.
	Refresh() error
	// Init creates the first key if there is none. Open calls it only for an empty store:
	// with existing data, a new key would hide that the right one was lost.
	Init() error
}

// A sealed value consists of one format byte, the schema version as a uvarint, the key id,
// the nonce, and the ciphertext with its tag. The parts before the nonce and the value's
// etcd key are authenticated too, so a value cannot be moved to another key or given
// another version.
//
// Nonces are random, so a key is good for 2^32 values: more than a year at 100 writes per
// second. Rotate the key before that.
const (
	formatPlain      = 1
	formatCompressed = 2 // with zstd, before the encryption
	nonceSize        = 12
	// compressFrom is the size from which compression pays. etcd copies each value several times,
	// and keeps its old versions for minutes.
	compressFrom = 1 << 10
)

// The options are valid. A small window keeps each encoder small.
var (
	compressor, _ = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(64<<10),
		zstd.WithEncoderConcurrency(4), zstd.WithEncoderCRC(false))
	decompressor, _ = zstd.NewReader(nil)
)

// compressed has buffers for the compressor's output.
var compressed = sync.Pool{New: func() any { return new([]byte) }}

func seal(s Sealer, key string, version int, plain []byte) ([]byte, error) {
	id, aead, err := s.Sealing()
	if err != nil {
		return nil, err
	}
	format := byte(formatPlain)
	if len(plain) >= compressFrom {
		buffer := compressed.Get().(*[]byte)
		defer compressed.Put(buffer)
		*buffer = compressor.EncodeAll(plain, (*buffer)[:0])
		format, plain = formatCompressed, *buffer
	}
	out := make([]byte, 0, 1+binary.MaxVarintLen64+len(id)+nonceSize+len(plain)+aead.Overhead())
	out = append(out, format)
	out = binary.AppendUvarint(out, uint64(version))
	out = append(out, id[:]...)
	header := len(out)
	out = out[:header+nonceSize]
	rand.Read(out[header:])
	return aead.Seal(out, out[header:], plain, additional(out[:header], key)), nil
}

// sealHeader parses the unauthenticated header of a sealed value and returns the schema
// version, the key id and the header's size.
func sealHeader(sealed []byte) (version int, id KeyID, size int, err error) {
	if len(sealed) == 0 || sealed[0] != formatPlain && sealed[0] != formatCompressed {
		return 0, id, 0, fmt.Errorf("%w: unknown format", ErrCorrupt)
	}
	v, n := binary.Uvarint(sealed[1:])
	if n <= 0 || v > 1<<30 {
		return 0, id, 0, fmt.Errorf("%w: bad schema version", ErrCorrupt)
	}
	size = 1 + n + len(id)
	if len(sealed) < size+nonceSize {
		return 0, id, 0, fmt.Errorf("%w: too short", ErrCorrupt)
	}
	copy(id[:], sealed[1+n:])
	return int(v), id, size, nil
}

// sealedWith returns the id of the key that a value is encrypted with.
func sealedWith(sealed []byte) (KeyID, error) {
	_, id, _, err := sealHeader(sealed)
	return id, err
}

func unseal(s Sealer, key string, sealed []byte) (version int, plain []byte, err error) {
	if version, plain, err = decrypt(s, key, sealed); err != nil || sealed[0] != formatCompressed {
		return version, plain, err
	}
	if plain, err = decompressor.DecodeAll(plain, nil); err != nil {
		return 0, nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return version, plain, nil
}

// decrypt is like unseal, but leaves the value compressed.
func decrypt(s Sealer, key string, sealed []byte) (version int, plain []byte, err error) {
	version, id, header, err := sealHeader(sealed)
	if err != nil {
		return 0, nil, err
	}
	aead, err := s.Opening(id)
	if err != nil {
		return 0, nil, err
	}
	nonce, box := sealed[header:header+nonceSize], sealed[header+nonceSize:]
	plain, err = aead.Open(nil, nonce, box, additional(sealed[:header], key))
	if err != nil {
		return 0, nil, fmt.Errorf("%w: authentication failed", ErrCorrupt)
	}
	return version, plain, nil
}

func additional(header []byte, key string) []byte {
	return append(slices.Clone(header), key...)
}

// sealKey is where etcd stores the check value, which is encrypted with the current sealing
// key. Every server that opens the store must have that key, and all servers switch to another
// key at the revision at which the check value changes.
const (
	sealKey  = "seal"
	sealText = "pleiad"
)

func sealCheck(s Sealer) ([]byte, error) { return seal(s, sealKey, 1, []byte(sealText)) }

func checkSealed(s Sealer, value []byte) error {
	_, plain, err := unseal(s, sealKey, value)
	if err == nil && !bytes.Equal(plain, []byte(sealText)) {
		err = fmt.Errorf("%w: not the check value", ErrCorrupt)
	}
	return err
}

// inUse identifies the key that encrypts new values.
type inUse struct {
	id  KeyID
	rev int64 // revision of the check value; 0 if unknown
}

// condition returns an etcd condition that is true while the key is in use.
func (u inUse) condition(prefix string) clientv3.Cmp {
	return clientv3.Compare(clientv3.ModRevision(prefix+sealKey), "=", u.rev)
}

// sealerOf is a Sealer that encrypts with a given key.
type sealerOf struct {
	Sealer
	id KeyID
}

// Sealing returns the given key.
func (s sealerOf) Sealing() (KeyID, cipher.AEAD, error) {
	aead, err := s.Opening(s.id)
	return s.id, aead, err
}
