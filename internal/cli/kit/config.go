package kit

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
)

// Ref identifies an object. Name is empty if it is not known.
type Ref struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// String returns the name and the id.
func (r Ref) String() string {
	if r.Name == "" || r.Name == r.ID {
		return r.ID
	}
	return fmt.Sprintf("%s (%s)", r.Name, r.ID)
}

// Config is the content of the context file.
type Config struct {
	serverlogin.Login
	// Username is the name that the user last logged in with, if it was with a password.
	Username string `json:"username,omitempty"`
	// Tenant and Project are the current ones; nil if none is set.
	Tenant  *Ref `json:"tenant,omitempty"`
	Project *Ref `json:"project,omitempty"`
}

// LoadConfig reads the context file. It returns an empty config if the file does not exist.
func LoadConfig(path string) (Config, error) {
	var c Config
	b, err := ReadText(path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return c, fmt.Errorf("read the context file: %w", err)
	}
	if len(bytes.TrimSpace(b)) == 0 {
		return c, nil
	}
	if err := json.Unmarshal(b, &c); err != nil {
		return c, fmt.Errorf("context file %s %w (%w); repair it, or start again with \"pleiad target set URL\"", path, errDamagedConfig, err)
	}
	return c, nil
}

var errDamagedConfig = errors.New("is not valid")

// SetAsideIfDamaged keeps a copy of a context file that is not valid, and empties the file. It returns
// the path of the copy, or "".
func (cf *ContextFile) SetAsideIfDamaged() (string, error) {
	path, err := ThisMachine(cf.getenv).ContextFile()
	if err != nil {
		return "", err
	}
	if _, err := LoadConfig(path); !errors.Is(err, errDamagedConfig) {
		return "", nil
	}
	content, err := privatefile.Read(path)
	if err != nil {
		return "", err
	}
	kept := path + "." + time.Now().UTC().Format("20060102-150405")
	if err := privatefile.Write(kept, content); err != nil {
		return "", err
	}
	return kept, Config{}.Save(path)
}

// Save writes the context file.
func (c Config) Save(path string) error {
	b, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	if err := privatefile.Write(path, append(b, '\n')); err != nil {
		return fmt.Errorf("write the context file: %w", err)
	}
	return nil
}

// ContextFile reads and changes the context file. It reads the file on first use,
// because commands such as completion do not need it.
type ContextFile struct {
	getenv func(string) string
	Path   string
	Loaded *Config
}

// Load returns the context file, with the overrides from the environment.
func (cf *ContextFile) Load() (*Config, error) {
	if cf.Loaded != nil {
		return cf.Loaded, nil
	}
	path, err := ThisMachine(cf.getenv).ContextFile()
	if err != nil {
		return nil, err
	}
	c, err := LoadConfig(path)
	if err != nil {
		return nil, err
	}
	login, err := c.Overridden(cf.getenv)
	if err != nil {
		return nil, err
	}
	if login.Target != c.Target {
		c = Config{}
	}
	c.Login = login
	cf.Path, cf.Loaded = path, &c
	return cf.Loaded, nil
}

// Change changes the context file. It does not write the overrides from the environment.
func (cf *ContextFile) Change(f func(*Config)) error {
	path, err := ThisMachine(cf.getenv).ContextFile()
	if err != nil {
		return err
	}
	c, err := LoadConfig(path)
	if err != nil {
		return err
	}
	f(&c)
	return c.Save(path)
}

// Remember changes what the context file stores for its target. It refuses if
// PLEIAD_TARGET names another server.
func (cf *ContextFile) Remember(f func(*Config)) error {
	used, err := cf.Load()
	if err != nil {
		return err
	}
	stored, err := LoadConfig(cf.Path)
	if err != nil {
		return err
	}
	if used.Target != stored.Target {
		return fmt.Errorf("PLEIAD_TARGET (%s) and the context file (%q) name different servers, so the context file was not changed; unset PLEIAD_TARGET, or use \"pleiad target set\"",
			used.Target, stored.Target)
	}
	return cf.Change(f)
}

// forget removes a deleted tenant or project from the context file.
func (cf *ContextFile) forget(id string) error {
	c, err := cf.Load()
	if err != nil {
		return err
	}
	isTenant := c.Tenant != nil && c.Tenant.ID == id
	isProject := c.Project != nil && c.Project.ID == id
	if !isTenant && !isProject {
		return nil
	}
	return cf.Remember(func(c *Config) {
		if isTenant {
			c.Tenant = nil
		}
		c.Project = nil
	})
}

// Pinned returns the fingerprint in the context file if it belongs to the target.
func (cf *ContextFile) Pinned(target string) string {
	c, err := cf.Load()
	if err != nil || c.Target != target {
		return ""
	}
	return c.Fingerprint
}

// CacheDir returns the directory for the short-lived credentials of the loaded context file.
func (cf *ContextFile) CacheDir() string {
	return cmp.Or(ThisMachine(cf.getenv).CacheDir(cf.Path), filepath.Dir(cf.Path))
}

// CredentialDir returns the directory of the credentials for clusters, which a logout removes.
func (cf *ContextFile) CredentialDir() string {
	return filepath.Join(cf.CacheDir(), "cluster-credentials")
}

// Overridden reports whether the environment chooses the server or the login.
func (cf *ContextFile) Overridden() bool {
	return cf.getenv("PLEIAD_TARGET") != "" || cf.getenv("PLEIAD_TOKEN") != ""
}

// SaveLoaded stores the server, the login, the tenant and the project for later commands. A token
// from the environment stays there.
func (cf *ContextFile) SaveLoaded() error {
	if cf.getenv("PLEIAD_TOKEN") != "" {
		return nil
	}
	return cf.Change(func(c *Config) { *c = *cf.Loaded })
}

// MaxTargets is the largest number of servers in a context.
const MaxTargets = 16

// Servers returns the URLs of all known servers of the installation.
func (c Config) Servers() []string {
	if c.Target == "" {
		return nil
	}
	return append([]string{c.Target}, c.Others...)
}
