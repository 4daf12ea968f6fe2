package types

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestOtherFieldsSurviveEncoding(t *testing.T) {
	var vm VM
	if err := json.Unmarshal([]byte(`{"name": "old", "taskId": "t", "powerOff": true}`), &vm); err != nil {
		t.Fatal(err)
	}
	vm.Name, vm.TaskID = "new", ""
	got, err := json.Marshal(vm)
	for part, want := range map[string]bool{`"powerOff":true`: true, `"new"`: true, `"old"`: false, "taskId": false} {
		if err != nil || strings.Contains(string(got), part) != want {
			t.Errorf("got %s, %v; want %s in it: %t", got, err, part, want)
		}
	}
}
