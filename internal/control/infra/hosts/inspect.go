package hosts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// VMs boot with their host's time, and reject certificates that are not valid yet. These are
	// the differences from our clock that cause a warning and an error.
	skewWarning, skewError = 30 * time.Second, pki.Skew
	// minRoom is the space that a datastore needs for the root disk of one node.
	minRoom = 8 << 30
)

// CheckHost reports what keeps Pleiad from using a registered host.
func (s *Service) CheckHost(ctx context.Context, id string) (model.HostReport, error) {
	h, l, err := s.registered(id)
	if err != nil {
		return model.HostReport{}, err
	}
	r, err := s.examine(ctx, *h, l)
	if err != nil {
		r.addError("connection", model.SeverityError, explain(s.Base, h, err))
	}
	return r.HostReport, nil
}

// CheckNewHost is like CheckHost for a host that is not registered. It returns an error if it
// cannot log in.
func (s *Service) CheckNewHost(ctx context.Context, spec model.HostCreateSpec) (model.HostReport, error) {
	h, err := s.newHost(&spec)
	if err != nil {
		return model.HostReport{}, err
	}
	r, err := s.examine(ctx, *h, s.Sessions.newLogin(h, spec.Password))
	if err != nil {
		return model.HostReport{}, explain(s.Base, h, err)
	}
	return r.HostReport, nil
}

// examine runs the driver's inspection, and compares the host with what the installation needs.
func (s *Service) examine(ctx context.Context, h model.Host, l login) (report, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	r, err := l.inspect(ctx, s.Clock)
	if err != nil {
		return r, err
	}
	if _, h.Facts, err = l.facts(ctx); err != nil {
		if r.err() != nil {
			return r, nil // the findings explain why there are no facts
		}
		return r, err
	}
	r.TrialCost = l.connector.Describe().TrialCost
	r.add("hypervisor", model.SeverityOK, "", "%s", h.Facts.Hypervisor)
	r.addError("isolation", model.SeverityError, checkIsolation(&h))
	r.examineTenants(s.Store, &h)
	r.addError("registration", model.SeverityWarning, checkUnique(s.Store, &h))
	s.examineDatastores(&r, &h)
	r.examineDevices(s.Store, &h)
	err = errors.Join(s.examineSubnets(&r, &h), s.examineImages(&r, &h), s.offer(&r, &h))
	return r, err
}

// examineTenants says why a host is not available to some tenants, which a refusal does not.
func (r *report) examineTenants(from store.Reader, h *model.Host) {
	r.addError("isolation", model.SeverityError, ledger.CheckServers(from, h))
	if h.UsedBy != "" {
		r.add("tenants", model.SeverityOK, "", "tenant %s has been root on it, so it serves no other until 'pleiad host release %s'", tenantName(from, h.UsedBy), h.Title())
	}
	u, err := ledger.HostUsages.Get(from, h.ID)
	if err == nil && h.Facts.Isolation == model.IsolationContainer && u.Nodes > 0 && u.Occupant == "" {
		r.add("tenants", model.SeverityWarning, "to separate them, run 'pleiad deployment update --separate-tenants' and evacuate the host",
			"containers of several tenants, or orphans, share the host's kernel")
	}
}

// tenantName returns the id of a tenant that has been deleted.
func tenantName(r store.Reader, id string) string {
	if t, err := store.Tenants.Get(r, id); err == nil {
		return t.Name
	}
	return id
}

func (s *Service) examineDatastores(r *report, h *model.Host) {
	for _, d := range s.Ledger.Datastores(h) {
		if room := max(d.Capacity-d.Used, 0); room < minRoom {
			r.add("space", model.SeverityWarning, "free or add storage", "datastore %s has %d GB available, and a node needs %d GB", d.Name, room>>30, minRoom>>30)
		} else {
			r.add("space", model.SeverityOK, "", "datastore %s has %d GB available", d.Name, room>>30)
		}
	}
}

// examineDevices compares the devices that a host passes through with those that its VMs have.
func (r *report) examineDevices(from store.Reader, h *model.Host) {
	var used model.Devices
	if u, err := ledger.HostUsages.Get(from, h.ID); err == nil && len(h.Facts.Sizes) == 0 {
		used = u.Devices
	}
	for _, d := range h.Facts.Devices {
		r.add("devices", model.SeverityOK, "", "%d x %s, %d in use", d.Count, strings.TrimSpace(d.ID+" "+d.Name), used[d.ID])
	}
	if missing := used.Sub(model.CountDevices(h.Facts.Devices)); len(missing) > 0 {
		r.add("devices", model.SeverityWarning, "offer the devices again, or delete the VMs; see /manual/hosts/devices on the server",
			"the host is missing %s for its VMs, so not all of them can start", missing)
	}
}

func (s *Service) examineSubnets(r *report, h *model.Host) error {
	subnets, _, err := store.Subnets.List(s.Store, store.Query{})
	for _, n := range subnets {
		network := ledger.SharedNetwork(n.PortGroups.Names, h.Facts.Networks)
		switch {
		case n.HostID != "" && !slices.Contains(h.Facts.Networks, network): // not for the operator to create
		case !slices.Contains(h.Facts.Networks, network):
			r.add("subnets", model.SeverityWarning, "create the network on the host if it should run VMs of this subnet",
				"subnet %s needs network %s, which the host does not have", n.Name, strings.Join(n.PortGroups.Names, " or "))
		case n.CIDR != "" && s.Ledger.CheckAddresses(n, 1) != nil:
			r.add("subnets", model.SeverityWarning, "delete unused VMs or clusters, or create another subnet", "subnet %s has no free addresses", n.Name)
		default:
			r.add("subnets", model.SeverityOK, "", "subnet %s uses network %s", n.Name, network)
		}
	}
	return err
}

// examineImages checks the node images of the enabled cluster types.
func (s *Service) examineImages(r *report, h *model.Host) error {
	formats := ledger.ImageFormats(s.Connectors, h)
	deployments, _, err := store.Deployments.List(s.Store, store.Query{})
	if err != nil || len(deployments) == 0 {
		return err
	}
	for _, enabled := range deployments[0].ClusterConfigurations {
		img, err := store.Images.Get(s.Store, enabled.ImageID)
		if err != nil {
			return err
		}
		needs := placement.Image{Architecture: img.Node.Architecture, Formats: img.Formats}
		switch failed := img.Hosts[h.ID].Error; {
		case !needs.RunsOn(h.Facts.Architecture, formats):
			r.add("images", model.SeverityWarning, "build an image for this host with 'pleiad image build KIND --format FORMAT', and enable the cluster type with it",
				"image %s is %s, but the host needs one %s", img.Name, needs, placement.Image{Architecture: h.Facts.Architecture, Formats: formats})
		case failed != nil:
			r.add("images", model.SeverityError, failed.Action, "image %s could not be copied to the host: %s", img.Name, failed.Message)
		default:
			r.add("images", model.SeverityOK, "", "the host supports image %s", img.Name)
		}
	}
	return nil
}

// inspect runs the driver's inspection, if it has one, and checks the clock and the settings.
func (l login) inspect(ctx context.Context, clock func() time.Time) (r report, err error) {
	start := clock()
	if inspector, ok := l.connector.(hypervisor.Inspector); ok {
		if r.HostReport, err = inspector.Inspect(ctx, l.Target); err != nil {
			return report{}, err
		}
	}
	if r.Time != 0 {
		r.checkClock(start, clock())
	}
	for _, w := range ignoredMetadata(l.connector.Describe().Settings, l.Metadata) {
		r.addError("settings", model.SeverityWarning, &w)
	}
	return r, nil
}

// admit returns an error unless the host passes its inspection.
func (l login) admit(ctx context.Context, clock func() time.Time) error {
	r, err := l.inspect(ctx, clock)
	return cmp.Or(err, r.err())
}

// report collects findings.
type report struct{ model.HostReport }

func (r *report) add(check string, severity model.Severity, action, format string, args ...any) {
	r.Findings = append(r.Findings, model.Finding{Check: check, Severity: severity, Message: fmt.Sprintf(format, args...), Action: action})
}

// addError adds a finding unless err is nil.
func (r *report) addError(check string, severity model.Severity, err error) {
	if err != nil {
		cause := model.AsError(err)
		r.add(check, severity, cause.Action, "%s", cause.Message)
	}
}

// checkClock judges the host's time, which the driver read between start and end.
func (r *report) checkClock(start, end time.Time) {
	host := time.UnixMilli(r.Time)
	skew, direction := host.Sub(end), "ahead of"
	if host.Before(start) {
		skew, direction = start.Sub(host), "behind"
	}
	if skew < skewWarning {
		r.add("clock", model.SeverityOK, "", "the host's clock is within %s of the server's", skewWarning)
		return
	}
	severity := model.SeverityWarning
	if skew >= skewError {
		severity = model.SeverityError
	}
	r.add("clock", severity, "synchronize both clocks with NTP", "the host's clock is %s %s the server's", skew.Round(time.Second), direction)
}

// err combines the findings that are errors, or returns nil if there are none.
func (r *report) err() error {
	var messages, actions []string
	for _, f := range r.Findings {
		if f.Severity != model.SeverityError {
			continue
		}
		messages = append(messages, f.Message)
		if f.Action != "" && !slices.Contains(actions, f.Action) {
			actions = append(actions, f.Action)
		}
	}
	if len(messages) == 0 {
		return nil
	}
	actions = append(actions, "'pleiad host check HOST' prints the full report")
	return model.Errorf(model.CodeHostCheckFailed, "%s", strings.Join(messages, "; ")).WithAction("%s", strings.Join(actions, "; "))
}
