package kit

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// FuzzConfig checks that a context file stays the same when it is read and written,
// and that errors name the file.
func FuzzConfig(f *testing.F) {
	f.Add([]byte(`{"target":"https://100.64.0.1:8443","caFingerprint":"ab","token":"t","tenant":{"id":"1","name":"a"},"project":null}`))
	f.Add([]byte(``))
	f.Add([]byte(`{"tenant":[]}`))
	f.Add([]byte(`null`))
	path := filepath.Join(f.TempDir(), "config.json")
	f.Fuzz(func(t *testing.T, data []byte) {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := LoadConfig(path)
		if err != nil {
			if !strings.Contains(err.Error(), path) {
				t.Errorf("%v does not name the file", err)
			}
			return
		}
		if err := c.Save(path); err != nil {
			t.Fatal(err)
		}
		if again, err := LoadConfig(path); err != nil || !reflect.DeepEqual(c, again) {
			t.Errorf("got %+v, %v after writing it; want %+v", again, err, c)
		}
	})
}
