package clustercmd

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/model"
)

// EgressFlags describe the outbound access of nodes, for the deployment or a cluster.
type EgressFlags struct {
	trustBundle           string
	httpProxy, httpsProxy string
	noProxy, mirrors      []string
	passwordFiles         []string
	dns                   dnsFlags
}

// Add adds the flags to a command, under a heading in its help.
func (f *EgressFlags) Add(c *cobra.Command, heading string) {
	kit.FlagGroup(c, heading, func(fs *pflag.FlagSet) {
		fs.StringVar(&f.trustBundle, "trust-bundle", "", "`FILE` with additional CA certificates (PEM, DER or PKCS #7) that nodes and their container runtime trust")
		fs.StringVar(&f.httpProxy, "http-proxy", "", "`URL` of the proxy for HTTP")
		fs.StringVar(&f.httpsProxy, "https-proxy", "", "`URL` of the proxy for HTTPS")
		fs.StringSliceVar(&f.noProxy, "no-proxy", nil, "`HOSTS`, domains and networks that bypass the proxy, comma separated")
		fs.StringArrayVar(&f.mirrors, "registry-mirror", nil, "`REGISTRY=URL` of a mirror, such as docker.io=https://mirror.example; may be repeated")
		fs.StringArrayVar(&f.passwordFiles, "password-file", nil, "password of a registry, a mirror or a proxy as `USER@HOST=FILE`, or USER@HOST= to remove it; may be repeated")
	})
	f.dns.add(c)
	kit.Must(c.MarkFlagFilename("trust-bundle"))
	kit.Alias(c, "trust-bundle", "registry-ca-cert")
}

// RequiredUpdate returns the changes that the flags make to current. It fails if there are none.
func (f *EgressFlags) RequiredUpdate(c *cobra.Command, current types.Egress) (types.EgressUpdate, error) {
	u, err := f.Update(c, current)
	if err == nil && u == (types.EgressUpdate{}) && len(f.passwordFiles) == 0 {
		err = kit.Usagef("nothing to change: use at least one flag, such as --trust-bundle")
	}
	return u, err
}

// Update returns the changes that the flags make to current. An empty value removes a setting.
func (f *EgressFlags) Update(c *cobra.Command, current types.Egress) (u types.EgressUpdate, err error) {
	given := c.Flags().Changed
	if given("trust-bundle") {
		bundle, err := ReadTrustBundle(f.trustBundle)
		if err != nil {
			return u, fmt.Errorf("--trust-bundle: %w", err)
		}
		u.TrustBundle = &bundle
	}
	if given("http-proxy") || given("https-proxy") || given("no-proxy") {
		proxy := current.Proxy
		if given("http-proxy") {
			proxy.HTTPProxy = f.httpProxy
		}
		if given("https-proxy") {
			proxy.HTTPSProxy = f.httpsProxy
		}
		if given("no-proxy") {
			proxy.NoProxy = f.noProxy
		}
		u.Proxy = &proxy
	}
	if given("registry-mirror") {
		mirrors, err := parseMirrors(f.mirrors)
		if err != nil {
			return u, err
		}
		u.RegistryMirrors = &mirrors
	}
	if err := f.dns.fill(c, &u); err != nil {
		return u, err
	}
	// Validate on the client too, so that a password in a URL is never sent.
	_, err = updatedEgress(current, u)
	return u, err
}

// Passwords reads the files of --password-file, and returns their content by USER@HOST.
func (f *EgressFlags) Passwords(p *kit.Prompter) (map[string]string, error) {
	passwords := map[string]string{}
	for _, flag := range f.passwordFiles {
		name, file, found := strings.Cut(flag, "=")
		account, err := model.ParseAccount(name)
		if err != nil || !found {
			return nil, kit.Usagef("--password-file must be USER@HOST=FILE, such as ci@registry.example=token.txt")
		}
		if passwords[account.String()] = ""; file == "" {
			continue
		}
		if file, err = userfile.Path("", file); err == nil {
			passwords[account.String()], err = p.ReadSecret(file, "password-file", "")
		}
		if errors.Is(err, os.ErrNotExist) { // the name may be the password itself
			return nil, kit.Usagef("--password-file: the file for %s does not exist; after the =, name a file that has the password", account)
		}
		if err != nil {
			return nil, err
		}
	}
	return passwords, nil
}

// ReadTrustBundle returns the certificates of a file in PEM. Only an empty path means none, because
// a failed download leaves an empty file.
func ReadTrustBundle(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	content, err := userfile.Read(path, userfile.Medium)
	if err != nil {
		return "", err
	}
	certificates, err := input.Certificates(content)
	switch {
	case errors.Is(err, input.ErrPrivateKey):
		return "", fmt.Errorf("%s: %w; remove it from the file, of which nothing was sent", path, err)
	case errors.Is(err, input.ErrNoCertificate):
		return "", fmt.Errorf("%s: %w; check the file, or remove all certificates with --trust-bundle ''", path, err)
	case err != nil:
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return input.PEM(certificates), nil
}

// parseMirrors parses REGISTRY=URL flags. A registry may have several mirrors.
func parseMirrors(flags []string) ([]types.RegistryMirror, error) {
	mirrors := []types.RegistryMirror{}
	at := map[string]int{}
	for _, flag := range flags {
		if flag == "" {
			continue
		}
		registry, endpoint, ok := strings.Cut(flag, "=")
		registry, endpoint = strings.TrimSpace(registry), strings.TrimSpace(endpoint)
		if !ok || registry == "" || endpoint == "" {
			return nil, kit.Usagef("--registry-mirror must be REGISTRY=URL, such as docker.io=https://mirror.example")
		}
		i, ok := at[registry]
		if !ok {
			i, at[registry] = len(mirrors), len(mirrors)
			mirrors = append(mirrors, types.RegistryMirror{Registry: registry})
		}
		mirrors[i].Endpoints = append(mirrors[i].Endpoints, endpoint)
	}
	return mirrors, nil
}

// updatedEgress applies and validates an update as the server will.
func updatedEgress(current types.Egress, u types.EgressUpdate) (types.Egress, error) {
	updated, err := convert.To[model.EgressUpdate](u).Of(convert.To[model.Egress](current))
	return convert.To[types.Egress](updated), err
}
