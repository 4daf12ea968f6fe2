package hostcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// hostFile is a document of hosts in the format of Photon's installer.
type hostFile struct {
	Hosts []hostEntry `yaml:"hosts"`
	// Deployment occurs in Photon's files and has no effect.
	Deployment map[string][]string `yaml:"deployment"`
}

func init() { yamlfile.Register[hostFile]("hosts.yaml") }

// hostEntry describes one or more hosts with the same properties. Photon's files
// have no Name, Driver or Fingerprint.
type hostEntry struct {
	Name             string              `yaml:"name"`
	AddressRanges    []string            `yaml:"address_ranges"`
	Username         string              `yaml:"username"`
	Password         *string             `yaml:"password"`
	AvailabilityZone string              `yaml:"availability_zone"`
	UsageTags        []string            `yaml:"usage_tags"`
	Metadata         map[string][]string `yaml:"metadata" input:"text"`
	Driver           string              `yaml:"driver"`
	Fingerprint      string              `yaml:"fingerprint"`
}

// maxHostsAtOnce limits the damage from a typo in an address range.
const maxHostsAtOnce = 1024

// addresses expands a list such as "ADDRESS, FIRST-LAST". Items that are not a range
// of IP addresses are used as they are.
func (e hostEntry) addresses() ([]string, error) {
	var all []string
	for _, part := range input.List(strings.Join(e.AddressRanges, ",")) {
		from, to, isRange := strings.Cut(part, "-")
		first, err1 := netip.ParseAddr(strings.TrimSpace(from))
		last, err2 := netip.ParseAddr(strings.TrimSpace(to))
		if !isRange || err1 != nil && err2 != nil || strings.Contains(part, "@") {
			all = append(all, part)
			continue
		}
		if err := errors.Join(err1, err2); err != nil {
			return nil, fmt.Errorf("address_ranges: %q must be FIRST-LAST: %w", part, err)
		}
		if last.Less(first) || first.BitLen() != last.BitLen() {
			return nil, fmt.Errorf("address_ranges: %q ends before it begins", part)
		}
		for a := first; a.IsValid() && !last.Less(a) && len(all) <= maxHostsAtOnce; a = a.Next() {
			all = append(all, a.String())
		}
	}
	if len(all) == 0 {
		return nil, errors.New("address_ranges is missing")
	}
	return all, nil
}

// specs returns the hosts of an entry.
func (e hostEntry) specs() ([]types.HostCreateSpec, error) {
	addresses, err := e.addresses()
	if err != nil {
		return nil, err
	}
	if e.Name != "" && len(addresses) > 1 {
		return nil, fmt.Errorf("an entry with a name must have one address, but has %d", len(addresses))
	}
	shared := types.HostCreateSpec{
		Name: e.Name, Username: e.Username, Password: *cmp.Or(e.Password, new("")), AvailabilityZone: strings.TrimSpace(e.AvailabilityZone),
		UsageTags: input.List(strings.ToUpper(cmp.Or(strings.Join(e.UsageTags, ","), types.UsageCloud))), Driver: e.Driver, Fingerprint: e.Fingerprint,
	}
	if len(e.Metadata) > 0 {
		shared.Metadata = map[string]string{}
	}
	for key, values := range e.Metadata {
		shared.Metadata[key] = strings.Join(values, ";")
	}
	specs := make([]types.HostCreateSpec, len(addresses))
	for i, address := range addresses {
		specs[i], specs[i].Address = shared, address
		if err := readAddress(&specs[i]); err != nil {
			return nil, err
		}
	}
	return specs, nil
}

// readHostFile returns the hosts in a file. It writes warnings to w.
func readHostFile(w io.Writer, path string) ([]types.HostCreateSpec, error) {
	text, err := userfile.Read(path, userfile.Medium)
	if err != nil {
		return nil, err
	}
	specs, err := parseHostFile(path, text)
	if err == nil && hasDeployment(path, text) {
		fmt.Fprintln(w, `Warning: the section "deployment" has no effect; "pleiad deployment update" changes the installation's settings`)
	}
	return specs, err
}

// hasDeployment reports whether a valid host file has settings for Photon's installer.
func hasDeployment(path string, text []byte) bool {
	documents, _ := yamlfile.DecodeAll[hostFile](path, text)
	return slices.ContainsFunc(documents, func(d yamlfile.Document[hostFile]) bool { return len(d.Value.Deployment) > 0 })
}

// parseHostFile returns the hosts in all documents of a file. Its errors name the path and the line.
func parseHostFile(path string, text []byte) ([]types.HostCreateSpec, error) {
	documents, err := yamlfile.DecodeAll[hostFile](path, text)
	if err != nil {
		return nil, err
	}
	var all []types.HostCreateSpec
	for _, d := range documents {
		for i, e := range d.Value.Hosts {
			at := "hosts." + strconv.Itoa(i)
			specs, err := e.specs()
			if err != nil {
				return nil, d.File.Errorf(at, "%w", err)
			}
			// YAML reads a password that starts with # as a comment, and one like ~ as no value.
			if d.File.Has(at+".password") && e.Password == nil && e.Username != "" {
				return nil, d.File.Errorf(at+".password", "has no value; put the password in quotes, or remove the line")
			}
			for _, spec := range specs {
				if slices.ContainsFunc(all, func(s types.HostCreateSpec) bool {
					return s.Address == spec.Address && maps.Equal(s.Metadata, spec.Metadata)
				}) {
					return nil, d.File.Errorf(at, "duplicate address %s", spec.Address)
				}
				all = append(all, spec)
			}
			if len(all) > maxHostsAtOnce {
				return nil, fmt.Errorf("%s has more than %d hosts", path, maxHostsAtOnce)
			}
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no hosts", path)
	}
	return all, nil
}

// addedHost is the result of registering one host.
type addedHost struct {
	Address string       `json:"address"`
	ID      string       `json:"id,omitempty"`
	Outcome string       `json:"outcome"` // registered, already there, or failed
	Error   *types.Error `json:"error,omitempty"`
}

func (a *addedHost) setError(err error) {
	a.Outcome, a.Error = "failed", cmp.Or(kit.CauseOf(err), types.AsError(err))
	var task *kit.TaskError
	if errors.As(err, &task) && len(task.Causes) > 0 {
		a.ID, a.Error = "", &task.Causes[0] // the server has rolled back the registration
	}
}

func SystemAddHosts(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "add-hosts FILE", Aliases: []string{"addHosts"}, Short: "Register all hosts in a file", Args: kit.Args(1, 1),
		Long: `Register all hosts in a file and wait until they are ready. The file has the format of
Photon Controller's installer:

  hosts:
  - address_ranges: 10.0.0.11-10.0.0.30, host31.example.com
    username: root
    password: '…'
    availability_zone: rack-1
    usage_tags: [CLOUD]
    metadata: {key: value}
    driver: lxd
    fingerprint: SHA-256 of the hosts' certificate
  - address_ranges: 10.0.0.40
    name: rack2-a

Put passwords in quotes. The file can have several documents. Availability zones are found in
any case, and missing ones are created. Hosts that are already registered are skipped, so you
can run the command again if some hosts failed.`,
		Example:           "  pleiad system add-hosts hosts.yml",
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault),
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			specs, err := readHostFile(s.Env.Stderr, args[0])
			if err != nil {
				return kit.UsageError{Err: err}
			}
			importer := hostImporter{api: api, tasks: s.Tasks}
			added, err := importer.addHosts(ctx, specs)
			if err != nil {
				return err
			}
			err = kit.PrintList(s.Out, []kit.Column[addedHost]{
				{"IP", func(a addedHost) string { return a.Address }},
				{"ID", func(a addedHost) string { return a.ID }},
				{"Outcome", func(a addedHost) string {
					if a.Error == nil {
						return a.Outcome
					}
					return a.Outcome + ": " + kit.OneLine(a.Error.Message)
				}},
			}, added, nil)
			if err != nil {
				return err
			}
			failed := slices.DeleteFunc(added, func(a addedHost) bool { return a.Error == nil })
			if len(failed) > 0 {
				return fmt.Errorf("%d of %d hosts could not be registered; fix the cause and run the command again", len(failed), len(specs))
			}
			return nil
		}),
	}
}

// hostImporter registers the hosts in a file and creates their availability zones.
type hostImporter struct {
	api   *client.Client
	tasks *kit.TaskWaiter
}

// addHosts registers hosts. It starts all tasks before it waits for the first one.
func (im *hostImporter) addHosts(ctx context.Context, specs []types.HostCreateSpec) ([]addedHost, error) {
	deployment, err := nouns.TheDeployment(ctx, im.api)
	if err != nil {
		return nil, err
	}
	existing, err := im.api.Hosts.List(ctx, deployment.ID)
	if err != nil {
		return nil, err
	}
	info, err := im.api.System.Version(ctx)
	if err != nil {
		return nil, err
	}
	zone, err := im.zoneResolver(ctx)
	if err != nil {
		return nil, err
	}
	added, tasks := make([]addedHost, len(specs)), make([]*types.Task, len(specs))
	for i, spec := range specs {
		added[i] = addedHost{Address: spec.Address, Outcome: "registered"}
		if n := slices.IndexFunc(existing, func(h types.Host) bool { return Describes(spec, h, info.DriverSettings[h.Driver]) }); n >= 0 {
			added[i].ID, added[i].Outcome = existing[n].ID, "already there"
			continue
		}
		if spec.AvailabilityZone, err = zone(spec.AvailabilityZone); err == nil {
			tasks[i], err = im.api.Hosts.Create(ctx, deployment.ID, spec)
		}
		if err != nil {
			added[i].setError(err)
			continue
		}
		added[i].ID = tasks[i].Entity.ID
	}
	for i, task := range tasks {
		if task == nil {
			continue
		}
		if _, err := im.tasks.Follow(ctx, *task, added[i].Address); err != nil {
			added[i].setError(err)
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	return added, nil
}

// Describes reports whether a spec has the address and the identifying settings of a host.
func Describes(spec types.HostCreateSpec, h types.Host, settings []types.HostSetting) bool {
	given, _ := input.HostAddress(spec.Address) // an invalid one describes no host
	stored, _ := input.HostAddress(h.Address)
	return given.Address != "" && stored.Address == given.Address && !slices.ContainsFunc(settings, func(s types.HostSetting) bool {
		return s.Identifies && h.Metadata[s.Key] != spec.Metadata[s.Key]
	})
}

// zoneResolver returns a function that returns the id of the availability zone with
// the given name or id. The function creates the zone if it does not exist.
func (im *hostImporter) zoneResolver(ctx context.Context) (func(string) (string, error), error) {
	existing, err := im.api.Zones.List(ctx)
	if err != nil {
		return nil, err
	}
	return func(name string) (string, error) {
		if id, err := zoneNamed(existing, name); id != "" || name == "" || err != nil {
			return id, err
		}
		task, err := im.api.Zones.Create(ctx, types.ZoneCreateSpec{Name: name})
		if err != nil {
			return "", err
		}
		if _, err := im.tasks.Follow(ctx, *task, name); err != nil {
			return "", err
		}
		existing = append(existing, types.Zone{Meta: types.Meta{ID: task.Entity.ID, Name: name}})
		return task.Entity.ID, nil
	}, nil
}

// zoneNamed returns the id of the zone with an id, or with a name in any case. It returns "" if there is none.
func zoneNamed(all []types.Zone, name string) (string, error) {
	var alike []types.Zone
	for _, z := range all {
		if z.ID == name || z.Name == name {
			return z.ID, nil
		}
		if strings.EqualFold(z.Name, name) {
			alike = append(alike, z)
		}
	}
	if len(alike) > 1 { // earlier releases allowed that
		return "", types.Errorf(types.CodeInvalidEntity, "availability_zone %s can mean %s or %s; write one of them", name, alike[0].Name, alike[1].Name)
	}
	if len(alike) == 0 {
		return "", nil
	}
	return alike[0].ID, nil
}
