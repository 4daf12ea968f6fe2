package hostcmd

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

var mainframeSettings = []model.HostSetting{
	{Key: "cluster", Help: "where VMs run", Identifies: true}, {Key: "networks", Help: "networks for VMs", List: true},
}

// hostsFile contains new hosts, one that exists, and one that the server refuses.
const hostsFile = `
deployment:
  resume_system: true
hosts:
- address_ranges: 100.64.1.10-100.64.1.12, esx.example.com
  username: root
  password: 0123
  availability_zone: rack-9
  usage_tags: [mgmt, cloud]
  metadata: {MANAGEMENT_DATASTORE: datastore1}
- address_ranges: unix:/run/lxd.socket
  driver: lxd
- address_ranges: taken.example.com
`
