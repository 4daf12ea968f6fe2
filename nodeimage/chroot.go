package nodeimage

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
)

const (
	accountsScript  = "accounts.sh"
	customizeScript = "customize"
)

// folderScripts returns the scripts that build the images of folders, by name.
func folderScripts() (map[string]string, error) {
	names, err := fs.Glob(embedded, "folder/*.sh")
	if err != nil {
		return nil, err
	}
	scripts := map[string]string{}
	for _, name := range names {
		data, err := embedded.ReadFile(name)
		if err != nil {
			return nil, err
		}
		scripts[path.Base(name)] = string(data)
	}
	return scripts, nil
}

// chroot runs commands in a root file system, without a network. They see the directory work, which
// has the folderScripts, as /run/build.
type chroot struct{ root, work string }

// enter prepares to run commands in the system at root. The caller must close the result.
func (b folderBuilder) enter(root string) (*chroot, error) {
	scripts, err := folderScripts()
	if err != nil {
		return nil, err
	}
	c := &chroot{root: root}
	if c.work, err = b.cache.temp("build-"); err != nil {
		return nil, err
	}
	if err := writeFiles(c.work, scripts); err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (c *chroot) close() error { return removeTree(c.work) }

func (c *chroot) command(args ...string) command {
	isolated := []string{"--mount", "--net", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "sh", "enter.sh", c.root}
	return command{name: "unshare", title: path.Base(args[0]), args: append(isolated, args...), dir: c.work}
}

// action is a command that a recipe asks for. It runs in the image, or when a template installs the
// image's Debian package.
type action struct {
	origin kindrecipe.Origin
	args   []string
}

// actions returns the recipe's commands. dir has accountsScript and customizeScript.
func (f *kindFolder) actions(dir string) []action {
	var all []action
	for i, user := range f.Users {
		all = append(all, action{f.Origin.At("users").At(strconv.Itoa(i)), []string{path.Join(dir, accountsScript), "user", user}})
	}
	for _, name := range slices.Sorted(maps.Keys(f.Directories)) {
		all = append(all, action{f.Origin.At("directories").At(name), []string{path.Join(dir, accountsScript), "directory", name, f.Directories[name]}})
	}
	if f.Script != "" {
		all = append(all, action{f.Origin.At("customize"), []string{path.Join(dir, customizeScript)}})
	}
	return all
}
