package hostcmd

import (
	"fmt"
	"strings"
	"testing"
)

func TestPasswordWithoutAValue(t *testing.T) {
	_, err := parseHostFile("hosts.yml", []byte("hosts: [{password: ~, username: root, address_ranges: a}]"))
	if !strings.Contains(fmt.Sprint(err), "password: has no value") {
		t.Errorf("got %v, want the password named", err)
	}
}
