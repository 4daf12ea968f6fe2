package e2e

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

// counter takes an image. It answers a request for /cgi-bin/count with the size of its body.
const counter = `
apiVersion: v1
kind: Pod
metadata: {name: counter, labels: {app: counter}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - name: web
    image: %q
    command:
    - sh
    - -c
    - |
      mkdir -p /www/cgi-bin
      echo ready > /www/index.html
      cat > /www/cgi-bin/count <<'END'
      #!/bin/sh
      size=$(wc -c)
      echo Content-Type: text/plain
      echo
      echo $size
      END
      chmod +x /www/cgi-bin/count
      exec httpd -f -h /www
---
apiVersion: v1
kind: Service
metadata: {name: counter}
spec: {selector: {app: counter}, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: counter}
spec:
  rules:
  - host: counter.demo.internal
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: counter, port: {number: 80}}}}]}`

// upload sends one chunk per second, and fails unless the application has received all of them.
func upload(t *testing.T, client *http.Client, url string, seconds int) error {
	const chunk = 8 << 10 // more than the client buffers
	body, sender := io.Pipe()
	defer body.Close()
	go func() {
		defer sender.Close()
		pace := time.Tick(time.Second)
		for range seconds {
			<-pace
			if _, err := sender.Write(make([]byte, chunk)); err != nil {
				return
			}
		}
	}()
	req := must(http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/cgi-bin/count", body))
	req.ContentLength = int64(seconds * chunk)
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if want := strconv.Itoa(seconds * chunk); err == nil && strings.TrimSpace(string(answer)) != want {
		return fmt.Errorf("got %s with %q, want %s", resp.Status, answer, want)
	}
	return err
}

// testSlowUpload sends an upload that outlasts Traefik's own read timeout, and then sets a short one.
func testSlowUpload(t *testing.T, b *box) {
	skipIfQuick(t)
	const url = "https://counter.demo.internal"
	client := ingressClient(t, b, "demo", b.enable(t, "ingress").Addresses[0])
	client.Timeout = 3 * time.Minute
	defer b.apply(t, fmt.Sprintf(counter, b.busybox(t)))()
	awaitPage(t, client, url, "ready")
	if err := upload(t, client, url, 80); err != nil {
		t.Errorf("an upload of 80 s: %v", err)
	}

	b.enable(t, "ingress", "--set", "ingress.readTimeoutSeconds=5")
	defer b.enable(t, "ingress", "--set", "ingress.readTimeoutSeconds=")
	eventually(t, "an upload of 1 s passes, and one of 10 s does not", 3*time.Minute, func() (bool, string) {
		short, long := upload(t, client, url, 1), upload(t, client, url, 10)
		return short == nil && long != nil, fmt.Sprint(short, "; ", long)
	})
}
