package hostcmd

import (
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
)

func TestHostFileWithOneAddress(t *testing.T) {
	specs, err := parseHostFile("hosts.yml", []byte(`hosts:
- {address_ranges: h1, metadata: {cluster: east, networks: front}}
- {address_ranges: h1, metadata: {cluster: west}}`))
	east := types.Host{Address: "h1", Metadata: map[string]string{"cluster": "east"}}
	settings := convert.To[[]types.HostSetting](mainframeSettings)
	if err != nil || !Describes(specs[0], east, settings) || Describes(specs[1], east, settings) {
		t.Errorf("got %+v, %v; want two hosts, of which only the first is registered", specs, err)
	}
}
