package install

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestWindows uses the command line for Windows under Wine, against a server with simulated hosts. Run it with `make test-windows`.
func TestWindows(t *testing.T) {
	w := newWine(t)
	server := startWebServer(t)

	// The files are as Notepad and PowerShell save them, in a folder whose name needs quotes.
	const folder = `C:\Meine Daten größer`
	w.write(folder+`\password.txt`, "\ufeff"+server.Password+"\r\n")
	image, err := os.ReadFile(server.ImageFile)
	if err != nil {
		t.Fatal(err)
	}
	w.write(folder+`\node image.tar`, string(image))

	w.pleiad("target", "set", server.URL, "--nocertcheck")
	expect(t, w.pleiad("target", "login", "--username", "grace", "--password-file", folder+`\password.txt`), "Login successful")
	w.pleiad("project", "set", "acme/web")
	expect(t, w.read(`C:\users\root\AppData\Roaming\pleiad\config.json`), `"acme"`)

	w.pleiad("image", "create", folder+`\node image.tar`, "--name", "from-windows")
	expect(t, w.pleiad("cluster", "create", "demo", "--type", "k8s", "--image-id", "from-windows"), "Created cluster demo")
	expect(t, w.pleiad("get", "clusters"), `^demo +KUBERNETES +v1\.37\.2 +READY`)

	w.pleiad("cluster", "kubeconfig", "demo", "--merge")
	w.pleiad("cluster", "kubeconfig", "demo", "--merge") // this replaces the file
	expect(t, w.read(`C:\users\root\.kube\config`), `^current-context: .*demo`, `command: C:\\pleiad\.exe$`)

	// kubectl runs the command in the kubeconfig.
	id := strings.Fields(w.pleiad("-n", "cluster", "list"))[0]
	expect(t, w.pleiad("cluster", "credential", server.URL, id), `"kind": ?"ExecCredential"`, "clientCertificateData|token")

	// In cmd, the manual's line sets the variables.
	w.write(`C:\env.bat`, "@echo off\r\nfor /f \"delims=\" %%i in ('C:\\pleiad.exe cluster env demo') do %%i\r\necho %KUBECONFIG%\r\n")
	expect(t, w.run("cmd", "/c", `C:\env.bat`), `^C:\\users\\root\\AppData\\.*\\kubeconfig`)

	expect(t, w.pleiad("cluster", "connect", "demo", "--client", "cmd", "--", "/c", "set", "KUBECONFIG"), `^KUBECONFIG=C:\\`)
	expect(t, w.pleiad("cluster", "delete", "demo", "--yes", "--skip-last-backup"), "Deleted cluster demo")
}

// wine is a Windows user's machine.
type wine struct {
	t *testing.T
	// root has the Debian system, in which prefix has the drives.
	root, prefix string
}

func newWine(t *testing.T) *wine {
	w := &wine{t: t, root: env(t, "PLEIAD_WINE"), prefix: "/tmp/prefix"}
	for dir, system := range map[string]string{"proc": "proc", "tmp": "tmpfs"} { // offline.sh keeps these to itself
		if err := unix.Mount(system, filepath.Join(w.root, dir), system, 0, ""); err != nil {
			t.Fatalf("mount %s: %v", dir, err)
		}
	}
	w.run("wineboot", "--init")

	program, err := os.ReadFile(env(t, "PLEIAD_WINDOWS"))
	if err != nil {
		t.Fatal(err)
	}
	w.write(`C:\pleiad.exe`, string(program))
	return w
}

func (w *wine) path(windows string) string {
	return filepath.Join(w.root, w.prefix, "drive_c", strings.ReplaceAll(strings.TrimPrefix(windows, "C:"), `\`, "/"))
}

func (w *wine) write(name, content string) {
	if err := os.MkdirAll(filepath.Dir(w.path(name)), 0o700); err != nil {
		w.t.Fatal(err)
	}
	if err := os.WriteFile(w.path(name), []byte(content), 0o700); err != nil {
		w.t.Fatal(err)
	}
}

func (w *wine) read(name string) string {
	content, err := os.ReadFile(w.path(name))
	if err != nil {
		w.t.Fatal(err)
	}
	return string(content)
}

func (w *wine) pleiad(args ...string) string {
	w.t.Helper()
	return w.run(append([]string{`C:\pleiad.exe`}, args...)...)
}

// run returns the output of a Windows program.
func (w *wine) run(args ...string) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Minute)
	defer cancel()

	// Wine's services inherit the output, so a pipe would never close.
	output, err := os.Create(filepath.Join(w.t.TempDir(), "output"))
	if err != nil {
		w.t.Fatal(err)
	}
	defer func() { _ = output.Close() }()

	cmd := exec.CommandContext(ctx, "chroot", append([]string{w.root, "wine"}, args...)...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.Env = []string{
		"PATH=/usr/bin", "HOME=/tmp", "LANG=C.UTF-8", "WINEPREFIX=" + w.prefix, "WINEDEBUG=-all",
		"WINEDLLOVERRIDES=mscoree,mshtml=", // or else Wine tries to download Mono and Gecko
	}
	failure := cmd.Run()

	text, err := os.ReadFile(output.Name())
	if w.t.Logf("%s\n%s", strings.Join(args, " "), text); failure != nil || err != nil {
		w.t.Fatalf("got %v and %v, want success", failure, err)
	}
	return strings.ReplaceAll(string(text), "\r", "")
}

// greeting is the first line of test/webserver.
type greeting struct{ URL, Password, ImageFile string }

func startWebServer(t *testing.T) (g greeting) {
	server := exec.CommandContext(t.Context(), env(t, "PLEIAD_WEBSERVER"))
	server.Env, server.Stderr = append(os.Environ(), "TMPDIR="+t.TempDir()), os.Stderr
	out, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}

	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the test's context has killed it

	if err := json.NewDecoder(out).Decode(&g); err != nil {
		t.Fatal(err)
	}
	return g
}
