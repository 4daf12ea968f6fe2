package nouns

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var Images = kit.Resource[types.Image, client.Images]{
	Noun: "image", Short: "Manage the images that VMs start from", Example: "kubernetes-v1.37.1",
	Client: func(c *client.Client) client.Images { return c.Images },
	Ref:    func(i types.Image) kit.Ref { return kit.Ref{ID: i.ID, Name: i.Name} },
	Columns: []kit.Column[types.Image]{
		{"ID", func(i types.Image) string { return i.ID }},
		{"Name", func(i types.Image) string { return i.Name }},
		{"State", func(i types.Image) string { return string(i.State) }},
		{"Size(Byte)", func(i types.Image) string { return strconv.FormatInt(i.Size, 10) }},
		{"Replication_type", func(i types.Image) string { return i.ReplicationType }},
		{"ReplicationProgress", func(i types.Image) string { return i.ReplicationProgress }},
		{"SeedingProgress", func(i types.Image) string { return i.SeedingProgress }},
	},
	Details: []kit.Column[types.Image]{
		{"ID", func(i types.Image) string { return i.ID }},
		{"Name", func(i types.Image) string { return i.Name }},
		{"State", func(i types.Image) string { return string(i.State) }},
		{"Size(Byte)", func(i types.Image) string { return strconv.FormatInt(i.Size, 10) }},
		{"Replication_type", func(i types.Image) string { return i.ReplicationType }},
		{"ReplicationProgress", func(i types.Image) string { return i.ReplicationProgress }},
		{"SeedingProgress", func(i types.Image) string { return i.SeedingProgress }},
		{"SHA-256", func(i types.Image) string { return i.SHA256 }},
		{"Node image", func(i types.Image) string {
			if i.Node == nil {
				return ""
			}
			return fmt.Sprintf("%s %s, %s", i.Node.ClusterType, i.Node.Version, i.Node.Architecture)
		}},
		{"File on servers", func(i types.Image) string { return strings.Join(i.Replicas, " ") }},
		{"Failed copies", failedCopies},
		{"Conditions", func(i types.Image) string { return kit.ConditionsText(i.Conditions) }},
	},
	Optional: []kit.Column[types.Image]{{"Outdated by", func(i types.Image) string { return NewerText(i.NewerImage) }}},
	ForPeople: []kit.Column[types.Image]{
		{"Format", func(i types.Image) string { return strings.Join(i.Formats, ", ") }},
	},
	People: imageListing,
	List:   kit.All(client.Images.List),
	Get:    client.Images.Get,
	Remove: client.Images.Delete,
	Tasks:  client.Images.Tasks,
}

// failedCopies says why hosts did not accept an image.
func failedCopies(i types.Image) string {
	var failures []string
	for _, id := range slices.Sorted(maps.Keys(i.Hosts)) {
		if err := i.Hosts[id].Error; err != nil {
			failures = append(failures, fmt.Sprintf("host %s: %s", id, err.Message))
		}
	}
	return strings.Join(failures, "; ")
}

// NewerText names the image that makes an image or a cluster outdated.
func NewerText(newer *types.NewerImage) string {
	if newer == nil {
		return ""
	}
	return fmt.Sprintf("%s (%s)", newer.Version, newer.Name)
}
