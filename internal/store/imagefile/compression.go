package imagefile

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/therootcompany/xz"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

const (
	// headSize is how much of a file identifies it. It covers a partition table and the first
	// descriptors of a disc.
	headSize = 64 << 10
	// maxWindow limits the memory of a decoder. It is enough for "xz -9" and "zstd --long".
	maxWindow = 128 << 20
)

// compression is a way to compress a stream.
type compression struct {
	name   string
	magics []string
	open   func(io.Reader) (io.Reader, error)
}

var compressions = []compression{
	{"gzip", []string{"\x1f\x8b"}, func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
	{"xz", []string{"\xfd7zXZ\x00"}, func(r io.Reader) (io.Reader, error) { return xz.NewReader(r, maxWindow) }},
	{"bzip2", []string{"BZh"}, func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
	// pzstd starts with a frame that decoders skip.
	{"zstd", []string{"\x28\xb5\x2f\xfd", "\x50\x2a\x4d\x18"}, func(r io.Reader) (io.Reader, error) {
		// Without concurrency the decoder starts no goroutine, and so need not be closed.
		return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	}},
}

func compressionOf(head []byte) *compression {
	for i, c := range compressions {
		for _, magic := range c.magics {
			if bytes.HasPrefix(head, []byte(magic)) {
				return &compressions[i]
			}
		}
	}
	return nil
}

// Content is the content of a file after decompression. If the file causes a read to fail, the
// error is a *model.Error.
type Content struct {
	io.Reader
	// Compression is "gzip", "xz", "bzip2", "zstd", or empty.
	Compression string
	head        []byte // up to headSize bytes, which Read still returns
}

// Decompress returns the content of a file that may be compressed.
func Decompress(ctx context.Context, file io.Reader) (*Content, error) {
	return decompress(ctx, file, archive.MaxPayloadSize)
}

// decompress is like Decompress with a limit in bytes for compressed content.
func decompress(ctx context.Context, file io.Reader, limit int64) (*Content, error) {
	source := &sourceReader{ctx: ctx, r: file}
	packed, err := peek(source)
	if err != nil {
		return nil, err
	}
	c := compressionOf(packed.head)
	if c == nil {
		return packed, nil
	}
	d := &decoder{name: c.name, source: source, limit: limit}
	if d.r, err = c.open(packed.Reader); err != nil {
		return nil, d.explain(err)
	}
	content, err := peek(d)
	if err != nil {
		return nil, err
	}
	if inner := compressionOf(content.head); inner != nil {
		return nil, unsupported("the file is compressed twice, with %s and then with %s", inner.name, c.name).WithAction("decompress it once")
	}
	content.Compression = c.name
	return content, nil
}

func peek(r io.Reader) (*Content, error) {
	buffered := bufio.NewReaderSize(r, headSize)
	head, err := buffered.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return &Content{Reader: buffered, head: bytes.Clone(head)}, nil
}

// sourceReader ends with its context, and keeps its error, so that nobody blames the file for a
// broken connection.
type sourceReader struct {
	ctx context.Context
	r   io.Reader
	err error // nil or an error other than io.EOF
}

func (s *sourceReader) Read(p []byte) (int, error) {
	if s.failure() != nil {
		return 0, s.err
	}
	n, err := s.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = uploadError(err)
		return n, s.err
	}
	return n, err
}

func (s *sourceReader) failure() error {
	if err := s.ctx.Err(); err != nil && s.err == nil {
		s.err = uploadError(fmt.Errorf("upload cancelled: %w", err))
	}
	return s.err
}

// decoder limits a decompressed stream and explains its errors.
type decoder struct {
	name     string
	r        io.Reader
	source   *sourceReader
	n, limit int64
}

func (d *decoder) Read(p []byte) (int, error) {
	if err := d.source.failure(); err != nil { // a few bytes of the source can take long to unpack
		return 0, err
	}
	n, err := d.r.Read(p)
	switch d.n += int64(n); {
	case d.n > d.limit:
		return 0, tooLarge(d.limit)
	case err == nil:
		return n, nil
	case errors.Is(err, io.EOF), errors.Is(err, gzip.ErrHeader): // BSD's tar pads the stream
		return n, io.EOF
	}
	return n, d.explain(err)
}

func (d *decoder) explain(err error) error {
	switch {
	case d.source.err != nil:
		return d.source.err
	case errors.Is(err, xz.ErrMemlimit), errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return unsupported("the %s stream needs more than %d MiB of memory to decompress", d.name, maxWindow>>20).WithAction("decompress it first")
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, xz.ErrBuf):
		return incomplete("the %s stream is incomplete", d.name)
	}
	return incomplete("the %s stream is damaged: %v", d.name, err)
}

func incomplete(format string, args ...any) *model.Error {
	return unsupported(format, args...).WithAction("download or copy the file again, and compare its checksum")
}

func tooLarge(limit int64) error {
	return unsupported("the unpacked file has more than %d GiB, which is the limit", limit>>30).WithAction("use a smaller one")
}
