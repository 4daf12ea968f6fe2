package store

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func wantJSON(t *testing.T, got []byte, want string) {
	t.Helper()
	values, err := decodeEach[any](got, []byte(want))
	if err != nil || !cmp.Equal(values[0], values[1]) {
		t.Errorf("got %s and error %v, want %s", got, err, want)
	}
}

// In these cases, fields in upper case are unknown.
func TestKeepUnknown(t *testing.T) {
	for name, c := range map[string]struct{ stored, known, updated, want string }{
		"changed field": {`{"a":1,"X":2}`, `{"a":1}`, `{"a":3}`, `{"a":3,"X":2}`},
		"cleared field": {`{"a":1,"X":2}`, `{"a":1}`, `{"b":1}`, `{"b":1,"X":2}`},
		"nested":        {`{"o":{"a":1,"X":2}}`, `{"o":{"a":1}}`, `{"o":{"a":3}}`, `{"o":{"a":3,"X":2}}`},
		"omitted":       {`{"o":{"X":2}}`, `{}`, `{"o":{"a":3}}`, `{"o":{"a":3,"X":2}}`},
		"parent gone":   {`{"o":{"a":1,"X":2}}`, `{"o":{"a":1}}`, `{"o":null}`, `{"o":null}`},
		"list of texts": {`{"l":["a","b"],"X":1}`, `{"l":["a","b"]}`, `{"l":["b","c"]}`, `{"l":["b","c"],"X":1}`},
		"list reordered and changed": {
			`[{"id":"a","n":1,"X":1},{"id":"b","n":1,"X":2}]`, `[{"id":"a","n":1},{"id":"b","n":1}]`,
			`[{"id":"c"},{"id":"b","n":2},{"id":"a","n":1}]`, `[{"id":"c"},{"id":"b","n":2,"X":2},{"id":"a","n":1,"X":1}]`,
		},
		"replaced element inherits nothing": {`[{"id":"a","X":1}]`, `[{"id":"a"}]`, `[{"id":"b"}]`, `[{"id":"b"}]`},
		"equal elements match first": {
			`[{"id":"a","n":1,"X":1},{"id":"a","n":2,"X":2}]`, `[{"id":"a","n":1},{"id":"a","n":2}]`,
			`[{"id":"a","n":2}]`, `[{"id":"a","n":2,"X":2}]`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := keepUnknown([]byte(c.stored), []byte(c.known), []byte(c.updated))
			if err != nil {
				t.Fatal(err)
			}
			wantJSON(t, got, c.want)
		})
	}
}

type memo struct {
	ID   string `json:"id"`
	Text string `json:"text"`
}

// nextMemo is a memo as the next release stores it.
type nextMemo struct {
	memo
	Owner string `json:"owner"`
}

var memos = NewCollection("test-memos", Schema[memo]{ID: func(m *memo) string { return m.ID }})

func testUnknownFields(t *testing.T, o Options) {
	t.Helper()
	older, newer := open(t, o), open(t, ofRelease(o, nextRelease))
	nextMemos := &Collection[nextMemo]{sch: memos.sch, id: func(m *nextMemo) string { return m.ID }}
	must(t, newer, func(tx *Tx) error { return nextMemos.Put(tx, &nextMemo{memo{"1", "a"}, "acme"}) })
	stored := func() json.RawMessage {
		key := objectKey{memos.sch, "1"}.String()
		resp, err := newer.etcd.client.Get(testContext(t), o.Prefix+key)
		if err != nil {
			t.Fatal(err)
		}
		_, raw, err := unseal(o.Sealer, key, resp.Kvs[0].Value)
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	put := func(tx *Tx, text string) error { return memos.Put(tx, &memo{"1", text}) }

	for _, texts := range [][]string{{"b"}, {"c", "d"}} {
		must(t, older, func(tx *Tx) (err error) {
			for i := 0; i < len(texts) && err == nil; i++ {
				err = put(tx, texts[i])
			}
			return err
		})
		wantJSON(t, stored(), `{"id":"1","text":"`+texts[len(texts)-1]+`","owner":"acme"}`)
	}

	must(t, older, func(tx *Tx) error {
		if err := memos.Delete(tx, "1"); err != nil {
			return err
		}
		return put(tx, "e")
	})
	wantJSON(t, stored(), `{"id":"1","text":"e"}`)
}
