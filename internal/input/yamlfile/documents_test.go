package yamlfile

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

type account struct {
	Password string        `json:"password"`
	Groups   []string      `json:"groups"`
	Count    int           `json:"count"`
	Locked   bool          `json:"locked"`
	MaxAge   time.Duration `json:"maxAge"`
}

func TestTextStaysText(t *testing.T) {
	for _, want := range []string{"0123", "1e5", "2024_01", "1.50", "0x1F", "yes", "on", "123456789012345678901234", "2027-01-31", ".inf", "1:30"} {
		var got account
		if _, err := Decode("f.yaml", []byte("password: "+want), &got); err != nil || got.Password != want {
			t.Errorf("got %q and %v, want %q", got.Password, err, want)
		}
	}
}

func TestValuesAsPeopleWriteThem(t *testing.T) {
	var got account
	want := account{Groups: []string{"ops"}, Count: 10, Locked: true, MaxAge: 48 * time.Hour}
	if _, err := Decode("f.yml", []byte("---\ngroups: ops\ncount: 010\nLocked: Yes\nmaxAge: 2d\n---\n"), &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}

func TestNothingIsDroppedSilently(t *testing.T) {
	for text, want := range map[string]string{
		"count: 1\npassword: !Secret7": "f.yaml:2: a value that starts with ! must be in quotes",
		"password: &Secret7":           "f.yaml:1: a value that starts with & must be in quotes",
		"password: &Secret7!":          "f.yaml:1: a value that starts with & or * must be in quotes",
		"password: *Secret7":           "a value that starts with * must be in quotes",
		"count: 1\n---\ncount: 2":      "f.yaml:3: a second document starts here",
		"password:\u00a0a\ncount: 1":   "f.yaml:1: the space after the colon is a non-breaking one",
		"count: 1.5":                   `"1.5" is not a whole number`,
		"max_age: 1d\nMaxAge: 2d":      "f.yaml:2: maxAge: is given as max_age and as MaxAge",
		"count: 1\npassword: S\xe9c":   "f.yaml: line 2 is not valid UTF-8",
	} {
		_, err := Decode("f.yaml", []byte(text), new(account))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "Secret7") {
			t.Errorf("%q: got %v, want %q without the password", text, err, want)
		}
	}
}

func TestDecodeAll(t *testing.T) {
	documents, err := DecodeAll[account]("f.yaml", []byte("count: 1\n---\n# nothing\n---\n\ncount: 2\n"))
	if err != nil || len(documents) != 2 || documents[1].Value.Count != 2 || documents[1].File.Line("password") != 6 {
		t.Errorf("got %+v and %v, want two documents, the second in line 6", documents, err)
	}
}

func TestJSONMeansWhatItMeansToJSON(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"a", " ", "0", "#", ": ", "ü", `\/`, `\"`, `\\`, `\t`, `\n`, `\u007f`, `\u0085`, `\ud83d\ude00`, "\u2028"}
	for range 500 {
		password := ""
		for range random.IntN(12) {
			password += pieces[random.IntN(len(pieces))]
		}
		text := fmt.Appendf(nil, "{\n\t\"password\":\"%s\",\n\t\"count\": %d\n}", password, random.Int32())
		var got, want account
		if err := json.Unmarshal(text, &want); err != nil {
			t.Fatal(err)
		}
		if _, err := Decode("f.json", text, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: got %+v and %v, want %+v", text, got, err, want)
		}
	}
}

func FuzzDecodeAll(f *testing.F) {
	for _, text := range []string{"password: 0123\n---\ngroups: [a]", `{"count": 2.0}`, "password: !x", "<<: &a {count: 1}"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := DecodeAll[account]("f.yaml", data); err != nil && !strings.HasPrefix(err.Error(), "f.yaml:") {
			t.Fatalf("got %q, want an error that names the file", err)
		}
	})
}
