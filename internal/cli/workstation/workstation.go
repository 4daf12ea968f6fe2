// Package workstation holds what differs between the systems that users run the command line on:
// where files belong, how to open a browser, and how each shell sets a variable.
//
// It does no I/O and takes the operating system as a value, so tests on Linux cover all systems.
package workstation

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

const (
	macOS   = "darwin"
	windows = "windows"
)

// System is a user's machine.
type System struct {
	// OS is a value of runtime.GOOS.
	OS     string
	Getenv func(name string) string
	// Exists reports whether there is a file or a directory at a path.
	Exists func(path string) bool
}

func (s System) join(dir string, names ...string) string {
	if s.OS == windows {
		return strings.TrimRight(dir, `\/`) + `\` + strings.Join(names, `\`)
	}
	return path.Join(dir, path.Join(names...))
}

// list returns the paths in a variable such as PATH, without empty ones.
func (s System) list(variable string) []string {
	if s.OS != windows {
		return strings.FieldsFunc(s.Getenv(variable), func(r rune) bool { return r == ':' })
	}
	var paths []string
	current, quoted := "", false
	for _, r := range s.Getenv(variable) + ";" {
		switch {
		case r == '"':
			quoted = !quoted
		case r != ';' || quoted:
			current += string(r)
		case current != "":
			paths, current = append(paths, current), ""
		}
	}
	return paths
}

// ContextFile returns the path of the context file.
func (s System) ContextFile() (string, error) {
	if file := s.Getenv("PLEIAD_CONFIG"); file != "" {
		return file, nil
	}
	dir, variables := s.configDir()
	if dir == "" {
		return "", fmt.Errorf("there is no place for the context file: set %s", variables)
	}
	return s.join(dir, "pleiad", "config.json"), nil
}

// configDir returns the directory for the settings of programs, or else the variables that are missing.
func (s System) configDir() (dir, missing string) {
	home, xdg := s.Getenv("HOME"), s.Getenv("XDG_CONFIG_HOME")
	switch {
	case s.OS == windows:
		return s.Getenv("APPDATA"), "PLEIAD_CONFIG or APPDATA"
	case path.IsAbs(xdg): // the XDG specification says to ignore relative paths
		return xdg, ""
	case home == "":
		return "", "PLEIAD_CONFIG, XDG_CONFIG_HOME or HOME"
	case s.OS == macOS:
		return s.join(home, "Library", "Application Support"), ""
	}
	return s.join(home, ".config"), ""
}

// CacheDir returns the directory for the short-lived credentials of a context file, or "" if they
// belong next to the file. Only the default context uses the system's cache directory, which is
// neither backed up nor copied to other machines. Contexts therefore never share credentials.
func (s System) CacheDir(contextFile string) string {
	dir, _ := s.configDir()
	if dir == "" || contextFile != s.join(dir, "pleiad", "config.json") {
		return ""
	}
	switch home, local := s.Getenv("HOME"), s.Getenv("LOCALAPPDATA"); {
	case s.OS == windows && local != "":
		return s.join(local, "pleiad")
	case s.OS == macOS && home != "":
		return s.join(home, "Library", "Caches", "pleiad")
	}
	return ""
}

// KubectlFile returns the kubeconfig whose entries kubectl prefers.
func (s System) KubectlFile() (string, error) {
	if files := s.list("KUBECONFIG"); len(files) > 0 {
		return files[0], nil
	}
	home := s.Getenv("HOME")
	if s.OS == windows {
		home = s.kubectlHomeOnWindows()
	}
	if home == "" {
		return "", errors.New("neither KUBECONFIG nor HOME is set")
	}
	return s.join(home, ".kube", "config"), nil
}

// kubectlHomeOnWindows picks one of the three home directories of Windows in kubectl's order: one
// with a kubeconfig, else one that exists.
func (s System) kubectlHomeOnWindows() string {
	home, profile, onDrive := s.Getenv("HOME"), s.Getenv("USERPROFILE"), ""
	if drive, dir := s.Getenv("HOMEDRIVE"), s.Getenv("HOMEPATH"); drive != "" && dir != "" {
		onDrive = drive + dir
	}
	for _, dir := range []string{home, onDrive, profile} {
		if dir != "" && s.Exists(s.join(dir, ".kube", "config")) {
			return dir
		}
	}
	for _, dir := range []string{home, profile, onDrive} {
		if dir != "" && s.Exists(dir) {
			return dir
		}
	}
	return ""
}

// MissingFromPath reports whether a search of the PATH for a program fails. An environment without
// a PATH, such as that of a service, says nothing about the user's, so there it returns false.
func (s System) MissingFromPath(program string) bool {
	if s.OS == windows {
		program += ".exe"
	}
	dirs := s.list("PATH")
	return len(dirs) > 0 && !slices.ContainsFunc(dirs, func(dir string) bool { return s.Exists(s.join(dir, program)) })
}

// Browser returns the command that opens the URL that is appended to it, or nil if the user sits
// at no desktop of this machine.
func (s System) Browser() []string {
	remote := s.Getenv("SSH_CONNECTION") != ""
	switch {
	case s.Getenv("BROWSER") != "":
		return []string{s.Getenv("BROWSER")}
	case s.OS == windows && !remote:
		return []string{"rundll32", "url.dll,FileProtocolHandler"} // "cmd /c start" would interpret the & in a URL
	case s.OS == macOS && !remote:
		return []string{"open"}
	case s.OS == windows, s.OS == macOS:
		return nil
	case s.Getenv("DISPLAY") != "" || s.Getenv("WAYLAND_DISPLAY") != "":
		return []string{"xdg-open"}
	}
	return nil
}
