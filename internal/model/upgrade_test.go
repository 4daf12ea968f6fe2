package model

import "testing"

func TestNewestOver(t *testing.T) {
	image := func(name, version string, created int64, change func(*Image)) *Image {
		i := &Image{
			Meta: Meta{ID: name, Name: name, CreatedTime: created}, State: StateReady, Formats: []string{"lxd"},
			Node: &NodeImage{ClusterType: "KUBERNETES", Version: version, Architecture: "x86_64"},
		}
		if change != nil {
			change(i)
		}
		return i
	}
	old := image("old", "v1.37.2", 5, nil)
	for want, others := range map[string][]*Image{
		"rebuilt": {image("earlier", "v1.37.2", 4, nil), image("rebuilt", "v1.37.2", 6, nil)},
		"tenth":   {image("tenth", "v1.37.10", 1, nil), image("third", "v1.37.3", 9, nil)},
		"": {
			image("older version", "v1.36.9", 9, nil),
			image("deleted", "v1.38.0", 9, func(i *Image) { i.State = StatePendingDelete }),
			image("other type", "v1.38.0", 9, func(i *Image) { i.Node.ClusterType = "SWARM" }),
			image("other processor", "v1.38.0", 9, func(i *Image) { i.Node.Architecture = "aarch64" }),
			image("other hosts", "v1.38.0", 9, func(i *Image) { i.Formats = []string{"ova"} }),
			image("plain", "", 9, func(i *Image) { i.Node = nil }),
		},
	} {
		got := ""
		if newer := NewestOver(old, append(others, old)); newer != nil {
			got = newer.Name
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
