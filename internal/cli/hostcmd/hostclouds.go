package hostcmd

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/cloudsfile"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// cloudsFlags describe a host with OpenStack's clouds.yaml. Other flags override the file.
type cloudsFlags struct {
	file, name string
	settings   map[string]string
}

func (c *cloudsFlags) add(f *pflag.FlagSet) {
	f.StringVar(&c.file, "clouds-file", "", "OpenStack's clouds.yaml, a `FILE` with the address and an application credential")
	f.StringVar(&c.name, "cloud", "", "`NAME` of the cloud in --clouds-file, if it has several")
}

// apply reads the file, and fills in the address and the credential.
func (c *cloudsFlags) apply(h *HostFlags) error {
	switch {
	case c.file == "" && c.name != "":
		return kit.Usagef("--cloud needs --clouds-file")
	case c.file == "":
		return nil
	case h.Spec.Address != "" || h.Spec.Username != "":
		return kit.Usagef("--clouds-file has the address and the credential's ID; omit --address and --username")
	}
	data, err := userfile.Read(c.file, userfile.Small)
	if err != nil {
		return fmt.Errorf("--clouds-file: %w", err)
	}
	cloud, err := cloudsfile.Read(c.file, data, c.name)
	if errors.Is(err, cloudsfile.ErrWhich) {
		return kit.Usagef("--cloud: %v", err)
	} else if err != nil {
		return err
	}
	h.Spec.Driver, h.Spec.Address, h.Spec.Username, c.settings = cmp.Or(h.Spec.Driver, "openstack"), cloud.Address, cloud.ID, cloud.Settings
	if h.PasswordFile == "" {
		h.Spec.Password = cmp.Or(h.Spec.Password, cloud.Secret)
	}
	return nil
}

func (c *cloudsFlags) addSettings(metadata map[string]string) {
	for key, value := range c.settings {
		metadata[key] = cmp.Or(metadata[key], value)
	}
}
