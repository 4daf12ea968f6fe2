package call

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestDecodeAgreesWithJSON(t *testing.T) {
	for _, line := range []string{`{"data":"aGk="}`, `{"data":"aGk=","stderr":"aGk="}`, `{"data":"a\/8="}`, `{"eof":true}`, `{"data":"!"}`, `{"data":"}`} {
		var want Frame
		wantErr := json.Unmarshal([]byte(line), &want)
		if got, err := decode([]byte(line)); (err == nil) != (wantErr == nil) || err == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v, %v", line, got, err, want, wantErr)
		}
	}
}

func BenchmarkDecode(b *testing.B) {
	line, _ := json.Marshal(Frame{Data: make([]byte, MaxData)})
	for name, read := range map[string]func(){
		"decode": func() { _, _ = decode(line) }, "json": func() { _ = json.Unmarshal(line, new(Frame)) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.SetBytes(MaxData); b.Loop(); {
				read()
			}
		})
	}
}
