package mask

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestText(t *testing.T) {
	m := New([]string{"", "abcdefgh", "abcdefgh-and-more"})
	for text, want := range map[string]string{
		"join with abcdefgh, or abcdefgh-and-more":                                "join with [secret], or [secret]",
		"data: YWJjZGVmZ2g=":                                                      "data: [secret]=",
		"got eyJhbGciOiJF.eyJzdWIiOiJh.c2lnbmF0dXJl from ada":                     "got [secret] from ada",
		"docker swarm join SWMTKN-1-3pu6-1awx 10.0.0.1":                           "docker swarm join SWMTKN-[secret] 10.0.0.1",
		"dial postgres://shop:p@ss@db:5432/shop failed":                           "dial postgres://shop:[secret]@db:5432/shop failed",
		"Authorization: Bearer 0123456789abcdef":                                  "Authorization: Bearer [secret]",
		"STATEMENT:  ALTER ROLE a PASSWORD 'it''s' LOGIN":                         "STATEMENT:  ALTER ROLE a PASSWORD '[secret]' LOGIN",
		`{"apiKey": "a b","user":"ada"}`:                                          `{"apiKey": "[secret]","user":"ada"}`,
		`body="{\"password\":\"x\"}"`:                                             `body="{\"password\":\"[secret]\"}"`,
		`PGPASSWORD=x token='y z' GET /?secret_key=k&page=2 token="t"`:            `PGPASSWORD=[secret] token='[secret]' GET /?secret_key=[secret]&page=2 token="[secret]"`,
		"-----BEGIN EC PRIVATE KEY-----\nMHc\n-----END EC PRIVATE KEY-----\nnext": "-----BEGIN EC PRIVATE KEY-----[secret]-----END EC PRIVATE KEY-----\nnext",
	} {
		if got := m.Text(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTextKeepsWhatExplainsAProblem(t *testing.T) {
	for _, text := range []string{
		"failed to fetch token: connection refused",
		`password authentication failed for user "shop"`,
		`"Failed to get" secret="kube-system/coredns"`,
		"Get https://10.0.0.1:6443/api?limit=500: from ada@example.com",
		"pulled registry:5000/app@sha256:0123456789abcdef0123456789abcdef",
	} {
		if got := New(nil).Text(text); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	}
}

func TestJSON(t *testing.T) {
	var document any
	if err := json.Unmarshal([]byte(`{"adminPassword":"x","steps":[{"log":"key abcdefgh"}],"token":3}`), &document); err != nil {
		t.Fatal(err)
	}
	const want = `{"adminPassword":"[secret]","steps":[{"log":"key [secret]"}],"token":3}`
	if got, err := json.Marshal(New([]string{"abcdefgh"}).JSON(document)); err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func BenchmarkText(b *testing.B) {
	const line = `2026-10-01T12:00:00+00:00 demo-worker-0 kubelet[212]: I1001 12:00:00.000000 reconciler.go:251] "Volume attached" pod="shop/web-0"` + "\n"
	text, m := strings.Repeat(line, 250), New([]string{"abcdefgh", "ijklmnop"})
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		m.Text(text)
	}
}
