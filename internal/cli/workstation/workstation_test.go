package workstation

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// system returns a machine with the given NAME=VALUE variables. All other words are its files.
func system(goos string, words ...string) System {
	env := map[string]string{}
	for _, word := range words {
		if name, value, ok := strings.Cut(word, "="); ok {
			env[name] = value
		}
	}
	return System{goos, func(name string) string { return env[name] }, func(path string) bool { return slices.Contains(words, path) }}
}

func TestContextFileAndCache(t *testing.T) {
	const roaming, local = `APPDATA=C:\Users\ada\AppData\Roaming`, `LOCALAPPDATA=C:\Users\ada\AppData\Local`
	for _, test := range []struct {
		system      System
		file, cache string
	}{
		{system("linux", "HOME=/home/ada"), "/home/ada/.config/pleiad/config.json", ""},
		{system("linux", "HOME=/home/ada", "XDG_CONFIG_HOME=/x"), "/x/pleiad/config.json", ""},
		{system("linux", "HOME=/home/ada", "XDG_CONFIG_HOME=x"), "/home/ada/.config/pleiad/config.json", ""},
		{system("linux"), "", ""},
		{system(macOS, "HOME=/Users/ada"), "/Users/ada/Library/Application Support/pleiad/config.json", "/Users/ada/Library/Caches/pleiad"},
		{system(macOS, "HOME=/Users/ada", "PLEIAD_CONFIG=/other.json"), "/other.json", ""},
		{system(windows, roaming, local, "HOME=/c/Users/ada"), `C:\Users\ada\AppData\Roaming\pleiad\config.json`, `C:\Users\ada\AppData\Local\pleiad`},
		// A kubeconfig names the default file in PLEIAD_CONFIG.
		{system(windows, `APPDATA=D:\`, local, `PLEIAD_CONFIG=D:\pleiad\config.json`), `D:\pleiad\config.json`, `C:\Users\ada\AppData\Local\pleiad`},
		{system(windows, "HOME=/c/Users/ada"), "", ""},
	} {
		file, err := test.system.ContextFile()
		if cache := test.system.CacheDir(file); file != test.file || cache != test.cache || (err != nil) != (file == "") {
			t.Errorf("%s: got %q, %v and cache %q; want %q and %q", test.system.OS, file, err, cache, test.file, test.cache)
		}
	}
}

func TestKubectlFile(t *testing.T) {
	homes := []string{`USERPROFILE=C:\Users\ada`, "HOMEDRIVE=H:", `HOMEPATH=\`, `C:\Users\ada`, `H:\`}
	for _, test := range []struct {
		system System
		want   string
	}{
		{system("linux", "KUBECONFIG=:/a;b:/c", "HOME=/home/ada"), "/a;b"},
		{system(macOS, "HOME=/Users/ada"), "/Users/ada/.kube/config"},
		{system("linux"), ""},
		{system(windows, `KUBECONFIG=;C:\a;D:\b`), `C:\a`},
		{system(windows, `KUBECONFIG="C:\a;b";D:\b`), `C:\a;b`},
		{system(windows, homes...), `C:\Users\ada\.kube\config`},
		{system(windows, append(homes, `H:\.kube\config`)...), `H:\.kube\config`},
		{system(windows, append(homes, `HOME=E:\gone`)...), `C:\Users\ada\.kube\config`},
		{system(windows, append(homes, `HOME=E:\ada`, `E:\ada`)...), `E:\ada\.kube\config`},
	} {
		if got, err := test.system.KubectlFile(); got != test.want || (err != nil) != (got == "") {
			t.Errorf("%s: got %q, %v; want %q", test.system.OS, got, err, test.want)
		}
	}
}

func TestMissingFromPath(t *testing.T) {
	for i, test := range []struct {
		system System
		want   bool
	}{
		{system("linux", "PATH=/bin:/opt/bin", "/opt/bin/pleiad"), false},
		{system("linux", "PATH=/bin", "/opt/bin/pleiad"), true},
		{system("linux"), false},
		{system(windows, `PATH=C:\Windows;C:\Tools\`, `C:\Tools\pleiad.exe`), false},
		{system(windows, `PATH=C:\Tools`, `C:\Tools\pleiad`), true},
	} {
		if got := test.system.MissingFromPath("pleiad"); got != test.want {
			t.Errorf("case %d: got %t, want %t", i, got, test.want)
		}
	}
}

func TestBrowser(t *testing.T) {
	for _, test := range []struct {
		system System
		want   string
	}{
		{system("linux"), ""},
		{system("linux", "DISPLAY=:0", "SSH_CONNECTION=x"), "xdg-open"},
		{system(macOS), "open"},
		{system(macOS, "SSH_CONNECTION=x", "DISPLAY=:0"), ""},
		{system(windows), "rundll32 url.dll,FileProtocolHandler"},
		{system(windows, "BROWSER=firefox"), "firefox"},
	} {
		if got := strings.Join(test.system.Browser(), " "); got != test.want {
			t.Errorf("%s: got %q, want %q", test.system.OS, got, test.want)
		}
	}
}

func TestShellFollowsTheParent(t *testing.T) {
	for _, test := range []struct {
		system System
		parent string
		want   Shell
	}{
		{system("linux", "SHELL=/bin/fish"), "deploy.sh", Sh},
		{system("linux", "SHELL=/bin/bash"), "fish", Fish},
		{system(macOS), "pwsh", PowerShell},
		{system(windows), "CMD.EXE", Cmd},
		{system(windows), "bash.exe", Sh},
		{system(windows), "", PowerShell},
		{system(windows, "MSYSTEM=MINGW64"), "", Sh},
	} {
		if got := test.system.Shell(test.parent); got != test.want {
			t.Errorf("%s under %q: got %s, want %s", test.system.OS, test.parent, got, test.want)
		}
	}
}

func TestExport(t *testing.T) {
	const value = `C:\O'Brien & Müller`
	for shell, want := range map[Shell]string{
		Sh:         `export A='C:\O'\''Brien & Müller'`,
		Fish:       `set -gx A 'C:\\O\'Brien & Müller';`,
		PowerShell: `$Env:A = 'C:\O''Brien & M' + [char]0x00FC + 'ller'`,
		Cmd:        `set "A=C:\O'Brien & Müller"`,
	} {
		if got, err := shell.Export("A", value); got != want || err != nil {
			t.Errorf("%s: got %s, %v; want %s", shell, got, err, want)
		}
	}
	if got, err := Cmd.Export("A", `a" & calc "`); err == nil {
		t.Errorf("got %s, want an error for the quotation marks", got)
	}
}

func TestRealShellsReadTheValue(t *testing.T) {
	const value = "/it's $(a) `b` \\ \"c\" ’d’ 🙂 %e% !f\nnext"
	for program, flags := range map[string][]string{"sh": {"-c"}, "fish": {"--no-config", "-c"}, "pwsh": {"-NoProfile", "-Command"}} {
		t.Run(program, func(t *testing.T) {
			if _, err := exec.LookPath(program); err != nil {
				t.Skip(err)
			}
			shell, _ := ShellNamed(program)
			line, err := shell.Export("VALUE", value)
			if err != nil {
				t.Fatal(err)
			}
			home := t.TempDir()
			if err := os.WriteFile(filepath.Join(home, "line"), []byte(line+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), program, append(flags, shell.Evaluate("cat line")+"; printenv VALUE")...)
			cmd.Dir, cmd.Stderr = home, t.Output()
			cmd.Env = append(os.Environ(), "HOME="+home, "LC_ALL=C.UTF-8", "POWERSHELL_TELEMETRY_OPTOUT=1", "POWERSHELL_UPDATECHECK=Off")
			if got, err := cmd.Output(); err != nil || string(got) != value+"\n" {
				t.Errorf("got %q, %v; want %q", got, err, value)
			}
		})
	}
}
