//go:build linux

package imagefile

import (
	"context"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// receive writes the payloads of an upload to dir, checks them, and returns their manifest.
func (s *Store) receive(ctx context.Context, dir string, in *meter) (*archive.Manifest, error) {
	u := &unpacker{dir: dir, room: s.checkReserve}
	defer u.close()
	format, err := u.open(ctx, in)
	if err != nil {
		return nil, err
	}
	if format == ourArchive {
		m, err := s.extract(ctx, dir, u.content)
		if err != nil {
			return nil, err
		}
		if err := u.finish(); err != nil {
			return nil, err
		}
		return m, checkPayloads(ctx, dir, m)
	}

	// A hypervisor's image becomes an archive with a single payload.
	if format, err = u.unpack(ctx, format); err != nil {
		return nil, err
	}
	p := archive.Payload{Path: payloadName, Format: format, Size: in.n, SHA256: in.digest()}
	if u.converted {
		if p, err = archive.Describe(u.path(), payloadName, format); err != nil {
			return nil, fmt.Errorf("read the unpacked image: %w", err)
		}
	}
	m := archive.PlainManifest()
	m.Created, m.Payloads = time.Now().UTC(), []archive.Payload{p}
	return &m, nil
}
