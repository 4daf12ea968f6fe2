package backupfile

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"testing"
)

func TestReadsThroughGzip(t *testing.T) {
	const header = `{"pleiadBackup":1}` + "\n"
	var file bytes.Buffer
	w := gzip.NewWriter(&file)
	_, err := fmt.Fprintf(w, `%s{"end":{"sha256":"%x"}}`+"\n", header, sha256.Sum256([]byte(header)))
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := Read[int64](bytes.NewReader(file.Bytes()), nil); err != nil {
		t.Errorf("got %v, want a valid backup", err)
	}
	if _, err := Read[int64](bytes.NewReader(file.Bytes()[:file.Len()-4]), nil); err == nil {
		t.Error("got no error for a file that is cut off, want one")
	}
}
