package e2e

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/pleiad/pleiad/internal/model"
)

// visitor makes the requests of the web page.
type visitor struct {
	*http.Client
	url string
}

func (v visitor) call(t *testing.T, method, path, body string, result any) {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), method, v.url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r, err := v.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if result != nil {
		err = json.NewDecoder(r.Body).Decode(result)
	}
	if err != nil || r.StatusCode >= http.StatusBadRequest {
		t.Fatalf("%s %s: got %s, %v", method, path, r.Status, err)
	}
}

// testPage tests the parts of the web page's API that need real nodes.
func testPage(t *testing.T, b *box) {
	password, err := os.ReadFile(filepath.Join(b.dir, "grace", "password"))
	if err != nil {
		t.Fatal(err)
	}
	jar, _ := cookiejar.New(nil)
	v := visitor{&http.Client{Jar: jar, Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}, b.url(t)}
	defer v.CloseIdleConnections()
	v.call(t, "POST", "/v1/session", fmt.Sprintf(`{"username":"grace","password":%q}`, strings.TrimSpace(string(password))), nil)
	cluster := "/v1/clusters/" + get[model.Cluster](t, b, "cluster", "show", "demo").ID

	var nodes model.ResourceList[model.VM]
	v.call(t, "GET", cluster+"/vms", "", &nodes)
	for _, node := range nodes.Items {
		testShell(t, v, node)
	}

	eventually(t, "the cluster's usage is measured", 3*time.Minute, func() (bool, string) {
		var s model.UsageSeries
		v.call(t, "GET", cluster+"/usage", "", &s)
		above := func(values []*int64, least int64) bool {
			return slices.ContainsFunc(values, func(n *int64) bool { return n != nil && *n > least })
		}
		text, _ := json.Marshal(s)
		return above(s.MilliCPU, 10) && above(s.Memory, 100<<20) && above(s.Disk, 1<<20), string(text)
	})

	var download struct{ Content string }
	v.call(t, "POST", cluster+"/kubeconfig", "", &download)
	use := func(content, want string) {
		t.Helper()
		file := filepath.Join(t.TempDir(), "kubeconfig")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		b.expect(t, file, "auth whoami", want)
	}
	expired := regexp.MustCompile(" +id-token: .*\n").ReplaceAllString(download.Content, "")
	use(download.Content, "pleiad:grace")
	use(expired, "pleiad:grace")
	v.call(t, "DELETE", "/v1/session", "", nil)
	use(expired, "download the kubeconfig again")
}

func testShell(t *testing.T, v visitor, node model.VM) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	open := func() *websocket.Conn {
		conn, _, err := websocket.Dial(ctx, v.url+node.SelfLink+"/console?cols=120&rows=40", &websocket.DialOptions{HTTPClient: v.Client})
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	conn := open()
	send := func(format websocket.MessageType, text, want string) {
		t.Helper()
		err := conn.Write(ctx, format, []byte(text))
		var screen, more []byte
		for err == nil && !strings.Contains(string(screen), want) {
			_, more, err = conn.Read(ctx)
			screen = append(screen, more...)
		}
		if err != nil && !strings.Contains(err.Error(), want) {
			t.Fatalf("%s: got %q, %v; want %q", node.Name, screen, err, want)
		}
	}
	run := func(command, want string) { t.Helper(); send(websocket.MessageBinary, command+"\r", want) }
	run("echo $$ >/run/shell; echo $(id -u) $(uname -n) $(stty size)", "0 "+node.Name+" 40 120")
	send(websocket.MessageText, `{"cols":99,"rows":33}`, "")
	run(`until stty size | grep 99; do sleep 0.1; done`, "33 99")
	conn.CloseNow()

	conn = open()
	defer conn.CloseNow()
	run(`while [ -e /proc/$(cat /run/shell) ]; do sleep 0.1; done; echo "the first shell has" ended`, "has ended")
	run("exit", "StatusNormalClosure")
}
