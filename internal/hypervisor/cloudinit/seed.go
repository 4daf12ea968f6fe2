package cloudinit

import (
	"bytes"
	"errors"

	"github.com/kdomanski/iso9660"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// Seed returns the ISO 9660 image from which the NoCloud data source reads all documents.
func Seed(spec hypervisor.VMSpec) (_ []byte, err error) {
	w, err := iso9660.NewWriter()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.Cleanup()) }()
	files := map[string][]byte{"user-data": spec.UserData, "meta-data": MetaData(spec), "network-config": NetworkConfig(spec)}
	for name, content := range files {
		if err := w.AddFile(bytes.NewReader(content), name); err != nil {
			return nil, err
		}
	}
	var image bytes.Buffer
	err = w.WriteTo(&image, "cidata")
	return image.Bytes(), err
}
