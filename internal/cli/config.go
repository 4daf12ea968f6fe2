package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
)

// ref identifies an object. Name is empty if it is not known.
type ref struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// String returns the name and the id.
func (r ref) String() string {
	if r.Name == "" || r.Name == r.ID {
		return r.ID
	}
	return fmt.Sprintf("%s (%s)", r.Name, r.ID)
}

// config is the content of the context file.
type config struct {
	serverlogin.Login
	// Username is the name that the user last logged in with, if it was with a password.
	Username string `json:"username,omitempty"`
	// Tenant and Project are the current ones; nil if none is set.
	Tenant  *ref `json:"tenant,omitempty"`
	Project *ref `json:"project,omitempty"`
}

// loadConfig reads the context file. It returns an empty config if the file does not exist.
func loadConfig(path string) (config, error) {
	var c config
	b, err := readText(path)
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

// setAsideIfDamaged keeps a copy of a context file that is not valid, and empties the file. It returns
// the path of the copy, or "".
func (cf *contextFile) setAsideIfDamaged() (string, error) {
	path, err := thisMachine(cf.getenv).ContextFile()
	if err != nil {
		return "", err
	}
	if _, err := loadConfig(path); !errors.Is(err, errDamagedConfig) {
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
	return kept, config{}.save(path)
}

// save writes the context file.
func (c config) save(path string) error {
	b, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	if err := privatefile.Write(path, append(b, '\n')); err != nil {
		return fmt.Errorf("write the context file: %w", err)
	}
	return nil
}

// contextFile reads and changes the context file. It reads the file on first use,
// because commands such as completion do not need it.
type contextFile struct {
	getenv func(string) string
	path   string
	loaded *config
}

// load returns the context file, with the overrides from the environment.
func (cf *contextFile) load() (*config, error) {
	if cf.loaded != nil {
		return cf.loaded, nil
	}
	path, err := thisMachine(cf.getenv).ContextFile()
	if err != nil {
		return nil, err
	}
	c, err := loadConfig(path)
	if err != nil {
		return nil, err
	}
	login, err := c.Overridden(cf.getenv)
	if err != nil {
		return nil, err
	}
	if login.Target != c.Target {
		c = config{}
	}
	c.Login = login
	cf.path, cf.loaded = path, &c
	return cf.loaded, nil
}

// change changes the context file. It does not write the overrides from the environment.
func (cf *contextFile) change(f func(*config)) error {
	path, err := thisMachine(cf.getenv).ContextFile()
	if err != nil {
		return err
	}
	c, err := loadConfig(path)
	if err != nil {
		return err
	}
	f(&c)
	return c.save(path)
}

// remember changes what the context file stores for its target. It refuses if
// PLEIAD_TARGET names another server.
func (cf *contextFile) remember(f func(*config)) error {
	used, err := cf.load()
	if err != nil {
		return err
	}
	stored, err := loadConfig(cf.path)
	if err != nil {
		return err
	}
	if used.Target != stored.Target {
		return fmt.Errorf("PLEIAD_TARGET (%s) and the context file (%q) name different servers, so the context file was not changed; unset PLEIAD_TARGET, or use \"pleiad target set\"",
			used.Target, stored.Target)
	}
	return cf.change(f)
}

// forget removes a deleted tenant or project from the context file.
func (cf *contextFile) forget(id string) error {
	c, err := cf.load()
	if err != nil {
		return err
	}
	isTenant := c.Tenant != nil && c.Tenant.ID == id
	isProject := c.Project != nil && c.Project.ID == id
	if !isTenant && !isProject {
		return nil
	}
	return cf.remember(func(c *config) {
		if isTenant {
			c.Tenant = nil
		}
		c.Project = nil
	})
}

// pinned returns the fingerprint in the context file if it belongs to the target.
func (cf *contextFile) pinned(target string) string {
	c, err := cf.load()
	if err != nil || c.Target != target {
		return ""
	}
	return c.Fingerprint
}
