package store

import (
	"bytes"
	"crypto/cipher"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func newKeyFile(t testing.TB) *FileSealer {
	f := keyFile(t, filepath.Join(t.TempDir(), "key"))
	if err := f.Init(); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestSeal(t *testing.T) {
	f := newKeyFile(t)
	plain := []byte("the password is swordfish")
	sealed, err := seal(f, "o/secrets/a", 300, plain)
	if err != nil {
		t.Fatal(err)
	}
	again, _ := seal(f, "o/secrets/a", 300, plain)
	if bytes.Contains(sealed, []byte("swordfish")) || bytes.Equal(sealed, again) {
		t.Fatal("the value is not encrypted, or a nonce was used twice")
	}
	version, got, err := unseal(f, "o/secrets/a", sealed)
	if err != nil || version != 300 || !bytes.Equal(got, plain) {
		t.Fatalf("unseal: got %q, version %d, error %v; want %q, 300", got, version, err, plain)
	}
	if _, _, err := unseal(f, "o/secrets/b", sealed); !errors.Is(err, ErrCorrupt) {
		t.Fatalf("value moved to another key: got error %v, want ErrCorrupt", err)
	}
	for i := range sealed {
		bad := bytes.Clone(sealed)
		bad[i] ^= 1
		if _, _, err := unseal(f, "o/secrets/a", bad); !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrKeyMissing) {
			t.Fatalf("byte %d changed: got error %v, want ErrCorrupt or ErrKeyMissing", i, err)
		}
		if _, _, err := unseal(f, "o/secrets/a", sealed[:i]); !errors.Is(err, ErrCorrupt) {
			t.Fatalf("truncated to %d bytes: got error %v, want ErrCorrupt", i, err)
		}
	}
	if _, _, err := unseal(newKeyFile(t), "o/secrets/a", sealed); !errors.Is(err, ErrKeyMissing) {
		t.Fatalf("unseal with another key file: got error %v, want ErrKeyMissing", err)
	}
}

func TestSealCompressesLargeValues(t *testing.T) {
	f := newKeyFile(t)
	plain := bytes.Repeat([]byte(`{"id":"a"},`), 50_000)
	sealed, err := seal(f, "k", 1, plain)
	if err != nil || len(sealed) > len(plain)/10 {
		t.Fatalf("got %d bytes and error %v, want at most a tenth of %d", len(sealed), err, len(plain))
	}
	if _, got, err := unseal(f, "k", sealed); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("got %d bytes and error %v, want the original %d", len(got), err, len(plain))
	}
	sealed[0] = formatPlain
	if _, _, err := unseal(f, "k", sealed); !errors.Is(err, ErrCorrupt) {
		t.Errorf("changed format: got error %v, want ErrCorrupt", err)
	}
}

func TestKeyFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	f := keyFile(t, path)
	if _, _, err := f.Sealing(); !errors.Is(err, ErrKeyMissing) {
		t.Fatalf("Sealing without a key: got error %v, want ErrKeyMissing", err)
	}
	if err := f.Init(); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("got key file mode %v, error %v; want 0600", info.Mode(), err)
	}
	old, _ := seal(f, "k", 1, []byte("old"))
	if err := keyFile(t, path).Init(); err != nil {
		t.Fatalf("Init with an existing key: %v", err)
	}
	// A sealer that found no file does not overwrite one that was created since.
	late := &FileSealer{path: path}
	if err := late.Init(); !errors.Is(err, os.ErrExist) {
		t.Fatalf("Init over a newer key file: got error %v, want ErrExist", err)
	}

	// Rotate: insert a new key before the old one.
	text, _ := os.ReadFile(path)
	fresh := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{7}, 32))
	if err := os.WriteFile(path, []byte(fresh+"\n"+string(text)), 0o600); err != nil {
		t.Fatal(err)
	}
	rotated := keyFile(t, path)
	if _, plain, err := unseal(rotated, "k", old); err != nil || string(plain) != "old" {
		t.Fatalf("value from before the rotation: got %q, error %v; want old", plain, err)
	}
	new, _ := seal(rotated, "k", 1, []byte("new"))
	if _, plain, err := unseal(f, "k", new); err != nil || string(plain) != "new" {
		t.Fatalf("new value, read by a sealer that had only the old key: got %q, error %v; want new", plain, err)
	}

	for name, bad := range map[string]struct {
		text string
		mode os.FileMode
		want string
	}{
		"readable": {string(text), 0o640, "0600"},
		"empty":    {"", 0o600, "no key"},
		"short":    {"AAAA\n", 0o600, "key 1"},
		"garbage":  {string(text) + "not base64!\n", 0o600, "key 2"},
	} {
		path := filepath.Join(t.TempDir(), "key")
		if err := errors.Join(os.WriteFile(path, []byte(bad.text), 0o600), os.Chmod(path, bad.mode)); err != nil {
			t.Fatal(err)
		}
		if _, err := NewFileSealer(path); err == nil || !strings.Contains(err.Error(), bad.want) {
			t.Errorf("%s key file: got error %v, want one with %q", name, err, bad.want)
		}
	}
}

// TestKeyMissing checks that a store with data opens only with its key, and that no new key is
// created for it.
func TestKeyMissing(t *testing.T) {
	o := embedded(t)
	s := open(t, o)
	put(t, s, "a", 1)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(o.DataDir, "key")
	kept := path + ".kept"
	if err := os.Rename(path, kept); err != nil {
		t.Fatal(err)
	}
	o.Sealer = keyFile(t, path)
	if _, err := Open(testContext(t), o); !errors.Is(err, ErrKeyMissing) || !strings.Contains(err.Error(), path) {
		t.Fatalf("open without the key file: got error %v, want ErrKeyMissing with its path", err)
	}
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("key file of a store with data: got error %v, want that none was created", err)
	}
	o.Sealer = newKeyFile(t)
	if _, err := Open(testContext(t), o); !errors.Is(err, ErrKeyMissing) {
		t.Fatalf("open with another key: got error %v, want ErrKeyMissing", err)
	}
	o.Sealer = keyFile(t, kept)
	s = open(t, o)
	if a, err := accounts.Get(s, "a"); err != nil || a.Used != 1 {
		t.Fatalf("with the right key again: got %+v, error %v; want Used 1", a, err)
	}
}

// openAny uses one key for every id, so that the fuzzer reaches the decryption.
type openAny struct{ *FileSealer }

func (o openAny) Opening(KeyID) (cipher.AEAD, error) { return o.keys[0].aead, nil }

func FuzzUnseal(f *testing.F) {
	key := openAny{newKeyFile(f)}
	for _, version := range []int{1, 127, 128, 1 << 29} {
		sealed, err := seal(key, "k", version, []byte(`{"id":"a"}`))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(sealed)
		f.Add(sealed[:len(sealed)-1])
	}
	f.Add([]byte{})
	f.Add([]byte{1, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 1})
	f.Fuzz(func(t *testing.T, sealed []byte) {
		version, plain, err := unseal(key, "k", sealed)
		if err != nil {
			if plain != nil || !errors.Is(err, ErrCorrupt) {
				t.Fatalf("got %q, error %v; want ErrCorrupt and no content", plain, err)
			}
			return
		}
		// Only values written by seal can be opened. Sealing again keeps version and content.
		again, err := seal(key, "k", version, plain)
		if err != nil {
			t.Fatal(err)
		}
		v, p, err := unseal(key, "k", again)
		if err != nil || v != version || !bytes.Equal(p, plain) {
			t.Fatalf("sealed again: got version %d, %q, error %v; want %d, %q", v, p, err, version, plain)
		}
	})
}
