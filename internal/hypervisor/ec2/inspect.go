package ec2

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

// Inspect implements hypervisor.Inspector.
func (Connector) Inspect(ctx context.Context, t hypervisor.Target) (model.HostReport, error) {
	s, err := newSession(t)
	if errors.Is(err, model.ErrorOf(model.CodeHostDriver)) {
		var report driverkit.Report
		report.Fail("settings", err)
		return report.HostReport, nil
	} else if err != nil {
		return model.HostReport{}, err
	}
	defer s.transport.CloseIdleConnections()
	in := &inspection{Driver: newDriver(s)}
	if err := in.call(ctx, "list its VPCs and subnets", queryTimeout, in.checkPlace); errors.Is(err, model.ErrorOf(model.CodeHypervisorError)) {
		in.Fail("settings", err)
		return in.HostReport, nil
	} else if err != nil {
		return in.HostReport, err
	}
	for _, check := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"subnets", in.checkSubnets}, {"route tables", in.checkRouteTables}, {"security groups", in.checkGroups},
		{"instance types", in.checkTypes}, {"quota", in.checkQuotas}, {"permissions", in.checkPermissions},
	} {
		if err := in.call(ctx, "check the "+check.name, queryTimeout, check.run); ctx.Err() != nil {
			return in.HostReport, err
		} else if err != nil {
			in.Fail(check.name, err)
		}
	}
	return in.HostReport, nil
}

type inspection struct {
	*Driver
	driverkit.Report
}

// choose offers the values of a setting that has none, and refuses those that do not exist.
func (in *inspection) choose(setting model.HostSetting, existing []string, chosen ...string) error {
	slices.Sort(existing)
	existing = slices.Compact(existing)
	in.Offer(setting, strings.Join(chosen, ""), existing, setting.Identifies)
	choices := cmp.Or(strings.Join(existing, ", "), "none; create one in Amazon's console")
	for _, value := range chosen {
		if value == "" {
			return in.errorf("needs the setting %s", setting.Key).WithAction("choose from: %s", choices)
		} else if !slices.Contains(existing, value) {
			return in.errorf("has nothing named %q for the setting %s", model.Clip(value), setting.Key).WithAction("choose from: %s", choices)
		}
	}
	return nil
}

func (in *inspection) checkPlace(ctx context.Context) error {
	vpcs, err := in.network.vpcs(ctx)
	if err != nil {
		return err
	}
	var ids, zones []string
	for _, vpc := range vpcs {
		ids = append(ids, aws.ToString(vpc.VpcId))
	}
	if err := in.choose(vpcSetting, ids, in.vpc); err != nil {
		return err
	}
	subnets, err := in.network.subnetsOfVPC(ctx)
	if err != nil {
		return err
	}
	for _, s := range subnets {
		zones = append(zones, aws.ToString(s.AvailabilityZone))
	}
	return in.choose(zoneSetting, zones, in.zone)
}

func (in *inspection) checkSubnets(ctx context.Context) error {
	list, err := in.network.subnetsOfVPC(ctx)
	if err != nil {
		return err
	}
	var ids []string
	for _, s := range list {
		id := aws.ToString(s.SubnetId)
		if aws.ToString(s.AvailabilityZone) != in.zone {
			continue
		}
		switch ids = append(ids, id); {
		case len(in.subnets) > 0 && !slices.Contains(in.subnets, id):
		case aws.ToBool(s.MapPublicIpOnLaunch):
			in.Add("subnets", model.SeverityWarning, "name only private subnets in the setting "+subnetSetting.Key, "%s (%s) gives instances public addresses", id, prefixOf(s.CidrBlock))
		default:
			in.Add("subnets", model.SeverityOK, "", "%s has the addresses %s, of which %d are free", id, prefixOf(s.CidrBlock), aws.ToInt32(s.AvailableIpAddressCount))
		}
	}
	return in.choose(subnetSetting, ids, in.subnets...)
}

func (in *inspection) checkRouteTables(ctx context.Context) error {
	tables, err := in.network.routeTables(ctx)
	if len(tables) > 0 {
		in.Add("route tables", model.SeverityOK, "", "Pleiad may route clusters' addresses in %s", model.Count(len(tables), "table"))
	} else if err == nil {
		in.Add("route tables", model.SeverityWarning, tagTables, "Pleiad may change none, so a control plane cannot span zones")
	}
	return err
}

func (in *inspection) checkGroups(ctx context.Context) error {
	list, err := in.network.securityGroups(ctx)
	if err != nil || len(in.groups) == 0 {
		return err
	}
	var ids []string
	for _, g := range list {
		ids = append(ids, aws.ToString(g.GroupId))
	}
	return in.choose(groupsSetting, ids, in.groups...)
}

func (in *inspection) checkTypes(ctx context.Context) error {
	sizes, err := in.compute.offered(ctx)
	if err != nil {
		return err
	}
	if len(sizes) == 0 {
		return in.errorf("has no instance type that matches %q and can run nodes", model.Clip(strings.Join(in.types, ";"))).
			WithAction("set %s to x86-64 types on Nitro without accelerators, such as m7i.*", typesSetting.Key)
	}
	in.Add("instance types", model.SeverityOK, "", "nodes can use %s", model.Count(len(sizes), "type"))
	return nil
}

func (in *inspection) checkQuotas(ctx context.Context) error {
	for _, each := range []struct {
		quota
		read func(context.Context) (usage, error)
	}{{cpuQuota, in.compute.usage}, {storageQuota, in.volumes.usage}} {
		u, err := each.read(ctx)
		if err != nil {
			return err
		}
		severity, action := model.SeverityOK, ""
		if u.limit-u.used < 2 { // too little for a typical node
			severity, action = model.SeverityWarning, raiseQuota
		}
		in.Add("quota", severity, action, "the account uses %d of %d %s in the region (%s)", u.used, u.limit, each.unit, each.code)
	}
	return nil
}

// checkPermissions tries the lists that no other check has read, and the creations that have a dry run. The policy allows
// the other requests only for our own objects, which may not exist yet.
func (in *inspection) checkPermissions(ctx context.Context) error {
	subnets, err := in.network.usableSubnets(ctx)
	if err != nil || len(subnets) == 0 {
		return err
	}
	subnet, spec := slices.Min(slices.Collect(maps.Keys(subnets))), hypervisor.VMSpec{ID: uuid.Nil.String(), Name: "check"}
	card, volume, group := in.network.interfaceRequest(spec, subnet, in.groups), in.volumes.request(hypervisor.DiskSpec{ID: spec.ID}, nil, 1), in.network.groupRequest()
	card.DryRun, volume.DryRun, group.DryRun = new(true), new(true), new(true)
	results := []error{
		errorOf(in.network.interfacesOf(ctx, spec.ID)), errorOf(in.snapshots.completed(ctx, spec.ID, useImage)), errorOf(in.snapshots.images(ctx, spec.ID)),
		errorOf(in.ec2.CreateNetworkInterface(ctx, card)), errorOf(in.ec2.CreateVolume(ctx, volume)),
	}
	if len(in.groups) == 0 {
		results = append(results, errorOf(in.ec2.CreateSecurityGroup(ctx, group)))
	}
	var missing []string
	for _, err := range results {
		if isForbidden(err) {
			missing = append(missing, permissionOf(err))
		} else if _, unanswered := errors.AsType[*smithyhttp.RequestSendError](err); unanswered {
			return err
		}
	}
	if len(missing) > 0 {
		return in.errorf("does not allow Pleiad %s", strings.Join(missing, ", ")).WithAction(grantPolicy)
	}
	in.Add("permissions", model.SeverityOK, "", "the key may list objects, and create interfaces and volumes; its other permissions cannot be tried in advance")
	return nil
}

func errorOf[T any](_ T, err error) error { return err }
