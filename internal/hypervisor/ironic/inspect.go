package ironic

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gophercloud/gophercloud/v2/openstack/baremetal/v1/nodes"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Inspect implements hypervisor.Inspector. It writes and deletes a small file in the directory of images.
func (Connector) Inspect(ctx context.Context, t hypervisor.Target) (model.HostReport, error) {
	d, err := connect(ctx, t)
	if err != nil {
		return model.HostReport{}, err
	}
	defer d.Close()
	in := &inspection{Driver: d}
	err = d.call(ctx, "describe itself", queryTimeout, func(ctx context.Context) error {
		all, err := d.api.machinesWithCards(ctx, "")
		if err != nil {
			return err
		}
		in.offerClasses(all)
		if err := d.checkSettings(); err != nil {
			in.fail("settings", err)
			return nil
		}
		in.checkMachines(slices.DeleteFunc(all, func(m machine) bool { return m.ResourceClass != d.class }))
		return in.checkImages(ctx)
	})
	return in.report, err
}

type inspection struct {
	*Driver
	report model.HostReport
}

func (in *inspection) add(check string, severity model.Severity, message, action string) {
	in.report.Findings = append(in.report.Findings, model.Finding{Check: check, Severity: severity, Message: message, Action: action})
}

func (in *inspection) fail(check string, err error) {
	cause := model.AsError(err)
	in.add(check, model.SeverityError, cause.Message, cause.Action)
}

func (in *inspection) offerClasses(all []machine) {
	var classes []string
	for _, m := range all {
		if m.ResourceClass != "" {
			classes = append(classes, m.ResourceClass)
		}
	}
	if slices.Sort(classes); in.class == "" && len(classes) > 0 {
		in.report.Choices = []model.HostChoice{{HostSetting: classSetting, Values: slices.Compact(classes), Required: true}}
	}
}

func (in *inspection) checkMachines(all []machine) {
	if len(all) == 0 {
		in.add("machines", model.SeverityError, fmt.Sprintf("no machine has the resource class %q", model.Clip(in.class)),
			"correct the setting, or run 'baremetal node set MACHINE --resource-class CLASS'")
		return
	}
	count := func(is func(machine) bool) int {
		return len(all) - len(slices.DeleteFunc(slices.Clone(all), is))
	}
	used := count(func(m machine) bool { return m.vmID() != "" })
	in.add("machines", model.SeverityOK, fmt.Sprintf("%d free, %d with a node, %d being cleaned", count(machine.isFree), used, count(machine.isCleaning)), "")
	for _, f := range problemsOf(all) {
		in.add("machines", model.SeverityWarning, f.Message, f.Action)
	}
	for _, m := range all {
		if f := m.bootObstacle(); f != nil && m.isFree() {
			in.add("boot", model.SeverityWarning, f.Message, f.Action)
		}
	}
	if networks := commonNetworks(all); len(networks) > 0 {
		in.add("networks", model.SeverityOK, strings.Join(networks, ", "), "")
	} else {
		in.add("networks", model.SeverityWarning, "the machines have no network in common", "run 'baremetal port set PORT --physical-network NAME' for a port of each")
	}
}

// problemsOf says why machines of the class are not at Pleiad's disposal. It leaves out what will pass by itself.
func problemsOf(all []machine) (found []model.Finding) {
	for _, m := range all {
		problem := func(message, action string) {
			found = append(found, model.Finding{Message: "machine " + m.title() + " " + message, Action: strings.ReplaceAll(action, "MACHINE", m.title())})
		}
		switch {
		case m.Maintenance:
			problem("is in maintenance: "+cloudkit.Brief(cmp.Or(m.MaintenanceReason, "no reason is given")), "when it works again, run 'baremetal node maintenance unset MACHINE'")
		case m.is(nodes.DeployFail, nodes.CleanFail, nodes.Error):
			problem("is in the state "+m.ProvisionState+": "+cloudkit.Brief(m.LastError), "look at 'baremetal node show MACHINE'")
		case m.isFree(), m.isCleaning(), m.vmID() != "":
		case m.Retired:
			problem("is retired", "delete it, or run 'baremetal node unset MACHINE --retired'")
		case m.is(nodes.Enroll, nodes.Manageable):
			problem("is in the state "+m.ProvisionState, "run 'baremetal node manage MACHINE' if it is enrolled, and then 'baremetal node provide MACHINE'")
		case m.defect() != nil:
			found = append(found, *m.defect())
		default:
			problem("is in use, but not by Pleiad", "give it another resource class once it is free, or Pleiad will erase and use it")
		}
	}
	return found
}

// checkImages follows a file on the way of an image.
func (in *inspection) checkImages(ctx context.Context) error {
	name := "probe-" + rand.Text()
	if _, err := in.transfer(ctx, http.MethodPut, name, strings.NewReader(name)); err != nil {
		if !errors.Is(err, model.ErrorOf(model.CodeHypervisorError)) {
			return err
		}
		in.fail("image directory", err)
		return nil
	}
	status, _, err := in.api.file(ctx, fileRequest{method: http.MethodPut, name: name, body: strings.NewReader(name), anonymous: true})
	if err == nil && status < http.StatusMultipleChoices {
		in.add("image directory", model.SeverityError, "anyone can replace the images in "+imagePath, "let the web server ask for the password; "+seeGuide)
	} else if err := download(ctx, in.imageURL+"/"+name); err != nil {
		in.add("image directory", model.SeverityWarning, fmt.Sprintf("this server cannot download images from %s: %v", in.imageURL, err),
			"unless only Ironic and its machines can reach that address, correct the setting "+imageURLSetting.Key)
	} else {
		in.add("image directory", model.SeverityOK, "images can be stored, and downloaded from "+in.imageURL, "")
	}
	_, err = in.transfer(ctx, http.MethodDelete, name, nil)
	return err
}

// download asks for a file as a machine does: without a password or a proxy.
func download(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodHead, address, nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the answer was %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	}
	return nil
}
