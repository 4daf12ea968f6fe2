package ec2

import (
	"cmp"
	"context"
	"encoding/base64"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

const stateFilter, instanceNotFound = "instance-state-name", "InvalidInstanceID.NotFound"

const (
	pending, running  = types.InstanceStateNamePending, types.InstanceStateNameRunning
	stopping, stopped = types.InstanceStateNameStopping, types.InstanceStateNameStopped
)

var powerOf = map[types.InstanceStateName]hypervisor.PowerState{running: hypervisor.Running, stopped: hypervisor.Stopped}

func stateOf(i types.Instance) types.InstanceStateName {
	if i.State == nil {
		return ""
	}
	return i.State.Name
}

// isEnding reports whether an instance can never run again.
func isEnding(i types.Instance) bool {
	return stateOf(i) == types.InstanceStateNameShuttingDown || stateOf(i) == types.InstanceStateNameTerminated
}

// reasonOf returns why an instance last changed its state.
func reasonOf(i types.Instance) string {
	if i.StateReason == nil {
		return "EC2 gives no reason"
	}
	return aws.ToString(i.StateReason.Message)
}

func (c compute) list(ctx context.Context, filters ...types.Filter) ([]types.Instance, error) {
	request := &ec2.DescribeInstancesInput{Filters: filters, MaxResults: aws.Int32(pageSize)}
	return all(ctx, ec2.NewDescribeInstancesPaginator(c.ec2, request), func(p *ec2.DescribeInstancesOutput) (list []types.Instance) {
		for _, r := range p.Reservations {
			list = append(list, r.Instances...)
		}
		return list
	})
}

// instancesOf returns a VM's instance. It omits those that are terminated, which EC2 lists for another hour.
func (c compute) instancesOf(ctx context.Context, id string) ([]types.Instance, error) {
	return c.list(ctx, append(c.ours(id, useVM), filter(stateFilter, "pending", "running", "stopping", "stopped", "shutting-down"))...)
}

// follow calls step with the current state of an instance until it is done. It waits for an instance that is not listed yet.
func (c compute) follow(ctx context.Context, instanceID *string, step func(types.Instance) (bool, error)) error {
	return await(ctx, func() (bool, error) {
		i, err := first(c.list(ctx, filter("instance-id", aws.ToString(instanceID))))
		if err != nil {
			return false, ignoreGone(err)
		}
		return step(i)
	})
}

// viewsOf describes the VMs that have interfaces or instances. One without an instance is in the state Other.
func viewsOf(cards []types.NetworkInterface, instances []types.Instance, sizes sizeList) (vms []hypervisor.VM) {
	at := map[string]int{}
	view := func(m mark) *hypervisor.VM {
		if _, seen := at[m.id]; !seen {
			at[m.id], vms = len(vms), append(vms, hypervisor.VM{ID: m.id, Name: m.name, Owner: m.owner, Power: hypervisor.Other})
		}
		return &vms[at[m.id]]
	}
	for _, i := range instances {
		vm, size := view(markOf(i.Tags)), sizes[i.InstanceType]
		vm.Power, vm.CPUs, vm.Memory = cmp.Or(powerOf[stateOf(i)], hypervisor.Other), size.MilliCPU/1000, size.Memory
	}
	for _, card := range cards {
		vm := view(markOf(card.TagSet))
		vm.Addresses = append(vm.Addresses, aws.ToString(card.PrivateIpAddress))
	}
	return vms
}

func (d *Driver) views(ctx context.Context, action, id string) (vms []hypervisor.VM, err error) {
	err = d.call(ctx, action, queryTimeout, func(ctx context.Context) error {
		sizes, err := d.compute.offered(ctx)
		if err != nil {
			return err
		}
		cards, err := d.network.interfacesOf(ctx, id)
		if err != nil {
			return err
		}
		instances, err := d.compute.instancesOf(ctx, id)
		vms = viewsOf(cards, instances, sizes)
		return err
	})
	return vms, err
}

// VM implements hypervisor.Driver.
func (d *Driver) VM(ctx context.Context, id string) (hypervisor.VM, error) {
	if uuid.Validate(id) != nil {
		return hypervisor.VM{}, hypervisor.ErrNotFound
	}
	return first(d.views(ctx, "look up VM "+id, id))
}

// VMs implements hypervisor.Driver.
func (d *Driver) VMs(ctx context.Context) ([]hypervisor.VM, error) {
	return d.views(ctx, "list its instances", anyID)
}

// power changes the state of a VM's instance with step, as follow does.
func (c compute) power(ctx context.Context, action, id string, step func(context.Context, types.Instance) (bool, error)) error {
	return c.change(ctx, action, id, changeTimeout, func(ctx context.Context) error {
		found, err := first(c.instancesOf(ctx, id))
		if err != nil {
			return err
		}
		return c.follow(ctx, found.InstanceId, func(i types.Instance) (bool, error) {
			if isEnding(i) {
				return false, hypervisor.ErrNotFound
			}
			return step(ctx, i)
		})
	})
}

// StartVM implements hypervisor.Driver.
func (d *Driver) StartVM(ctx context.Context, id string) error {
	began := false
	return d.compute.power(ctx, "start VM", id, func(ctx context.Context, i types.Instance) (done bool, err error) {
		switch state := stateOf(i); {
		case state == pending:
			began = true
		case state == stopped && began:
			err = d.errorf("could not start instance %s: %s", aws.ToString(i.InstanceId), reasonOf(i)).WithAction(retryOrGrantKey)
		case state == stopped: // asking again does no harm, and the list may lag
			_, err = d.ec2.StartInstances(ctx, &ec2.StartInstancesInput{InstanceIds: []string{aws.ToString(i.InstanceId)}})
		}
		return stateOf(i) == running, err
	})
}

// StopVM implements hypervisor.Driver.
func (d *Driver) StopVM(ctx context.Context, id string, graceSeconds int) error {
	deadline := time.Now().Add(time.Duration(graceSeconds) * time.Second)
	forced := false
	return d.compute.power(ctx, "stop VM", id, func(ctx context.Context, i types.Instance) (done bool, err error) {
		late := !time.Now().Before(deadline)
		if state := stateOf(i); state == running || state == stopping && late && !forced {
			_, err = d.ec2.StopInstances(ctx, &ec2.StopInstancesInput{InstanceIds: []string{aws.ToString(i.InstanceId)}, Force: &late, SkipOsShutdown: &late})
			forced = late
		}
		return stateOf(i) == stopped, err
	})
}

// DeleteVM implements hypervisor.Driver.
func (d *Driver) DeleteVM(ctx context.Context, id string) error {
	return ignoreGone(d.change(ctx, "delete VM", id, changeTimeout, func(ctx context.Context) error {
		// The instance has its quota and its volumes until it is terminated.
		err := await(ctx, func() (bool, error) {
			list, err := d.compute.instancesOf(ctx, id)
			for _, i := range list {
				if !isEnding(i) {
					_, err = d.ec2.TerminateInstances(ctx, &ec2.TerminateInstancesInput{InstanceIds: []string{aws.ToString(i.InstanceId)}})
				}
			}
			return len(list) == 0 && err == nil, ignoreGone(err)
		})
		if err != nil {
			return err
		}
		return d.network.deleteInterfaces(ctx, id)
	}))
}

// ConsoleTail implements hypervisor.Driver.
func (d *Driver) ConsoleTail(ctx context.Context, id string, limit int) (string, error) {
	var text []byte
	err := d.call(ctx, "read the console of VM "+id, queryTimeout, func(ctx context.Context) error {
		i, err := first(d.compute.instancesOf(ctx, id))
		if err != nil || markOf(i.Tags).id != id {
			return cmp.Or(err, hypervisor.ErrNotFound)
		}
		out, err := d.ec2.GetConsoleOutput(ctx, &ec2.GetConsoleOutputInput{InstanceId: i.InstanceId, Latest: new(stateOf(i) == running)})
		if err == nil {
			text, err = base64.StdEncoding.DecodeString(aws.ToString(out.Output))
		}
		return err
	})
	return string(text[max(0, len(text)-limit):]), err
}
