package blob_test

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

func random(size int) []byte {
	content := make([]byte, size)
	rand.Read(content)
	return content
}

func open(t *testing.T, spec model.BackupStorageSpec) *blob.Bucket {
	t.Helper()
	b, err := blob.NewBucket(spec)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestDir(t *testing.T) { testStore(t, blob.Dir(t.TempDir()+"/new")) }

func TestBucket(t *testing.T) {
	server := s3test.Start(t)
	spec := server.Spec
	spec.URL += "/a folder/ü"
	testStore(t, open(t, spec))
	if err := open(t, spec).DeleteFolder(t.Context(), "files-2"); err != nil {
		t.Error(err)
	}
	if left := server.Keys(t, ""); len(left) > 0 {
		t.Errorf("got the keys %q, want none", left)
	}

	// The server is behind TLS, with a certificate that the machine does not trust.
	target, _ := url.Parse(server.Spec.URL)
	front := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: target.Scheme, Host: target.Host}))
	defer front.Close()
	for want, change := range map[string]func(*model.BackupStorageSpec){
		"check the secret key": func(s *model.BackupStorageSpec) { s.SecretKey = "wrong" },
		"check the access key": func(s *model.BackupStorageSpec) { s.AccessKey = "wrong" },
		"create the bucket":    func(s *model.BackupStorageSpec) { s.URL += "-2" },
		"--trust-bundle":       func(s *model.BackupStorageSpec) { s.TrustBundle = "" },
	} {
		spec := server.Spec
		spec.URL, spec.TrustBundle = front.URL+target.Path, input.PEM([]*x509.Certificate{front.Certificate()})
		change(&spec)
		if _, err := open(t, spec).List(t.Context(), "files"); err == nil || !strings.Contains(blob.Explain(err).Action, want) {
			t.Errorf("got the error %v, want one with the advice %q", err, want)
		}
	}
}

// testStore leaves one file in the folder files-2.
func testStore(t *testing.T, s blob.Store) {
	ctx := t.Context()
	if err := s.Put(ctx, "files-2/one-part", bytes.NewReader(random(8<<20))); err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{1, 64 << 10, 17 << 20} {
		file, content := blob.Encrypted{In: s, Name: fmt.Sprint("files/", size), Key: random(32)}, random(size)
		broken := io.MultiReader(bytes.NewReader(content), iotest.ErrReader(io.ErrUnexpectedEOF))
		if err := file.Put(ctx, broken); err == nil || !errors.Is(file.Check(ctx), fs.ErrNotExist) {
			t.Errorf("%d bytes and a broken connection: got %v, want an error and no file", size, err)
		}
		if err := file.Put(ctx, bytes.NewReader(content)); err != nil {
			t.Fatal(err)
		}
		var got bytes.Buffer
		if n, err := file.Copy(ctx, &got); err != nil || n != int64(size) || !bytes.Equal(got.Bytes(), content) {
			t.Errorf("got %d bytes and %v, want the %d that were stored", n, err, size)
		}
		file.Key = random(32)
		if n, err := file.Copy(ctx, io.Discard); err == nil || n > 0 {
			t.Errorf("with another key: got %d bytes and %v, want only an error", n, err)
		}
	}
	var names []string
	err := blob.DeleteWhere(ctx, s, "files", func(e blob.Entry) bool {
		names = append(names, e.Name)
		return time.Since(e.Stored).Abs() < time.Hour
	})
	if want := []string{"1", "17825792", "65536"}; err != nil || !slices.Equal(names, want) {
		t.Errorf("got the files %q and %v, want %q", names, err, want)
	}
	if left, err := s.List(ctx, "files"); err != nil || len(left) > 0 {
		t.Errorf("got %v and %v after the deletion, want nothing", left, err)
	}
}
