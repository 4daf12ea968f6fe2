package blob

import (
	"context"
	"errors"
	"io"

	"github.com/minio/sio"
)

// Encrypted is a file in a Store that is encrypted with AES-256-GCM, in the format DARE 2.0.
type Encrypted struct {
	In   Store
	Name string
	// Key has 32 bytes, and must not be used for another file.
	Key []byte
}

func (e Encrypted) config() sio.Config {
	return sio.Config{MinVersion: sio.Version20, CipherSuites: []byte{sio.AES_GCM}, Key: e.Key}
}

// Put stores r up to its end.
func (e Encrypted) Put(ctx context.Context, r io.Reader) error {
	sealed, err := sio.EncryptReader(strictReader{r}, e.config())
	if err != nil {
		return err
	}
	return e.In.Put(ctx, e.Name, sealed)
}

// Copy writes the content to w, and returns its size. It fails if the file was changed or cut short.
func (e Encrypted) Copy(ctx context.Context, w io.Writer) (int64, error) {
	file, err := e.In.Open(ctx, e.Name)
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	return sio.Decrypt(w, strictReader{file}, e.config())
}

// IsDamage reports whether Copy has failed because of the file's content.
func IsDamage(err error) bool {
	_, is := errors.AsType[sio.Error](err)
	return is
}

// Check returns nil if the file exists.
func (e Encrypted) Check(ctx context.Context) error {
	file, err := e.In.Open(ctx, e.Name)
	if err != nil {
		return err
	}
	return file.Close()
}

var errCutOff = errors.New("the connection broke before the end of the file")

// strictReader hides io.ErrUnexpectedEOF. net/http reports a broken connection with it, and sio
// would take it for the end of the file.
type strictReader struct{ io.Reader }

func (s strictReader) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = errCutOff
	}
	return n, err
}
