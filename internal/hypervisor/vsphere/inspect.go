package vsphere

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	oldestVersion = 7
	// minFree is the space below which a datastore counts as full.
	minFree = 4 << 30
	// maxSkew is how far a machine's clock may be off. A VM boots with that time, and rejects
	// certificates that seem to be from the future.
	maxSkew = 30 * time.Second
)

// Inspect implements hypervisor.Inspector.
func (c *Connector) Inspect(ctx context.Context, t hypervisor.Target) (model.HostReport, error) {
	var report model.HostReport
	h, err := c.open(ctx, t, true)
	if err != nil {
		return report, err
	}
	defer h.release()
	err = h.call(ctx, "answer the checks", changeTimeout, func(ctx context.Context) error {
		if err := h.inspect(ctx, &report); err != nil {
			return err
		}
		now, err := methods.GetCurrentTime(ctx, h.vim)
		if err == nil {
			report.Time = now.UnixMilli()
		}
		return err
	})
	if failed, ok := errors.AsType[*model.Error](err); ok && failed.Code == model.CodeHypervisorError {
		addFindings(&report, "inventory", "", finding(model.SeverityError, failed.Action, "%s", failed.Message))
		return report, nil
	}
	return report, err
}

func (h *host) inspect(ctx context.Context, report *model.HostReport) error {
	s := &selection{values: h.settings}
	err := h.resolve(ctx, s)
	if report.Choices = s.choices; s.err() != nil {
		addFindings(report, "settings", "", settingFindings(s)...)
		return nil
	}
	if err != nil {
		return err
	}
	r, err := h.refresh(ctx)
	if err != nil {
		return err
	}
	if h.policy == "" {
		policies, _ := h.policies(ctx) // an account that uses no policy need not see any
		s.offer(settingPolicy, policies, false)
	}
	report.Choices = slices.Concat(s.choices, r.selection.choices)
	addFindings(report, "settings", "VMs run in "+h.pool.path, settingFindings(&r.selection)...)
	devices, err := takeStock(ctx, h, r)
	if err != nil {
		return err
	}
	report.Findings = append(report.Findings, devices.findings()...)
	stocked := *r
	stocked.hasDevices = len(devices.facts()) > 0
	missing, err := h.checkPrivileges(ctx, &stocked)
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		report.Role = role(h.vim.IsVC(), majorVersion(h.vim.ServiceContent.About))
	}
	addFindings(report, "privileges", "none is missing", missing...)
	addFindings(report, "machines", fmt.Sprintf("%d available", len(r.machines)), append(r.checkMachines(), h.checkServer(r)...)...)
	addFindings(report, "datastores", strings.Join(datastoreEntities(r.datastores).names(), ", "), r.checkDatastores()...)
	addFindings(report, "networks", strings.Join(r.networks.names(), ", "), append(r.checkPresence("network", r.networks), r.checkSwitches(ctx, h)...)...)
	addFindings(report, "port groups", "none allows promiscuous mode, MAC address changes or forged transmits; forged IP addresses and ARP are not filtered", r.checkPortGroups(ctx, h)...)
	if h.vim.IsVC() {
		addFindings(report, "machine clocks", "all within "+maxSkew.String(), h.checkClocks(ctx, r)...)
	}
	return nil
}

// addFindings adds the problems that a check found, or the message ok if there are none.
func addFindings(report *model.HostReport, check, ok string, problems ...model.Finding) {
	if len(problems) == 0 {
		problems = []model.Finding{{Severity: model.SeverityOK, Message: ok}}
	}
	for _, f := range problems {
		f.Check = check
		report.Findings = append(report.Findings, f)
	}
}

func finding(severity model.Severity, action, format string, args ...any) model.Finding {
	return model.Finding{Severity: severity, Message: fmt.Sprintf(format, args...), Action: action}
}

func settingFindings(s *selection) (found []model.Finding) {
	for _, problem := range s.problems {
		found = append(found, finding(model.SeverityError, problem.Action, "%s", problem.Message))
	}
	return found
}

// majorVersion returns the server's major version, or 0 if it has none.
func majorVersion(about types.AboutInfo) int {
	major, _, _ := strings.Cut(about.Version, ".")
	n, _ := strconv.Atoi(major)
	return n
}

func (h *host) checkServer(r *resources) (found []model.Finding) {
	about := h.vim.ServiceContent.About
	if n := majorVersion(about); n > 0 && n < oldestVersion {
		found = append(found, finding(model.SeverityError, "upgrade to version 7 or later", "%s %s is too old", about.Name, about.Version))
	}
	if !h.vim.IsVC() && len(r.machines) > 0 && r.machines[0].Summary.ManagementServerIp != "" {
		found = append(found, finding(model.SeverityError, "register that vCenter instead",
			"the vCenter at %s manages this machine, so it refuses direct imports", r.machines[0].Summary.ManagementServerIp))
	}
	return found
}

func (r *resources) checkMachines() (found []model.Finding) {
	const action = "reconnect the machines, or end their maintenance"
	if len(r.machines) == 0 {
		found = append(found, finding(model.SeverityError, action, "no machine is available"))
	}
	if len(r.down) > 0 {
		found = append(found, finding(model.SeverityWarning, action, "disconnected or in maintenance: %s", strings.Join(r.down, ", ")))
	}
	switch {
	case len(r.machines) < 2:
	case !r.hasDRS():
		found = append(found, finding(model.SeverityWarning, "turn on DRS", "DRS is off: Pleiad spreads new VMs over the machines, but nothing keeps them apart later"))
	case !r.placesVMs():
		found = append(found, finding(model.SeverityWarning, "automate DRS", "DRS is in manual mode, so it does not move VMs apart by itself"))
	}
	return found
}

func (r *resources) checkDatastores() []model.Finding {
	found := r.checkPresence("datastore", datastoreEntities(r.datastores))
	severity := model.SeverityError
	if slices.ContainsFunc(r.datastores, func(ds mo.Datastore) bool { return free(ds) >= minFree }) {
		severity = model.SeverityWarning
	}
	for _, ds := range r.datastores {
		switch {
		case free(ds) >= minFree:
		case ds.Summary.Accessible && free(ds) == ds.Summary.FreeSpace:
			found = append(found, finding(severity, "free space on it, or choose another datastore",
				"datastore %s is full: %d MiB free, at least %d MiB needed", ds.Name, free(ds)>>20, minFree>>20))
		default:
			found = append(found, finding(severity, "make it available, or choose another datastore", "datastore %s is inaccessible or in maintenance", ds.Name))
		}
	}
	return found
}

// checkPresence finds the datastores or networks that some machines do not have.
func (r *resources) checkPresence(noun string, all entities) (found []model.Finding) {
	if len(all) == 0 {
		return []model.Finding{finding(model.SeverityError, "name one in the host's metadata, and give the account access to it",
			"the machines share no %s that matches the settings", noun)}
	}
	for _, e := range all {
		var without []string
		for i, m := range r.machines {
			if len(having(r.machines[i:i+1], e.ref)) == 0 {
				without = append(without, m.Name)
			}
		}
		if len(without) > 0 {
			found = append(found, finding(model.SeverityWarning, "add it to these machines, so that they can run the VMs that use it",
				"%s %s is missing on %s", noun, unescape(e.path), strings.Join(without, ", ")))
		}
	}
	return found
}

func (h *host) checkClocks(ctx context.Context, r *resources) (found []model.Finding) {
	const action = "set up NTP on the machine and on Pleiad's server"
	for _, m := range r.machines {
		if m.ConfigManager.DateTimeSystem == nil {
			continue
		}
		asked := time.Now()
		now, err := object.NewHostDateTimeSystem(h.vim, *m.ConfigManager.DateTimeSystem).Query(ctx)
		if err != nil {
			found = append(found, finding(model.SeverityWarning, action, "cannot read the clock of %s: %v", m.Name, err))
		} else if skew := max(asked.Sub(*now), time.Until(*now)); skew > maxSkew {
			severity := model.SeverityWarning
			if skew >= pki.Skew {
				severity = model.SeverityError
			}
			found = append(found, finding(severity, action, "the clock of %s is off by %s", m.Name, skew.Round(time.Second)))
		}
	}
	return found
}
