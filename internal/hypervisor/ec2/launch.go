package ec2

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// maxUserData is EC2's limit, before base64.
const maxUserData = 16 << 10

// CreateVM implements hypervisor.Driver. The VM is running when it returns.
func (d *Driver) CreateVM(ctx context.Context, spec hypervisor.VMSpec) (hypervisor.VM, error) {
	err := d.change(ctx, "create VM", spec.ID, changeTimeout, func(ctx context.Context) error {
		instance, err := first(d.compute.instancesOf(ctx, spec.ID))
		if err == nil {
			err = d.checkOwner(markOf(instance.Tags), spec.Owner)
		} else if errors.Is(err, hypervisor.ErrNotFound) {
			instance, err = d.launch(ctx, spec)
		}
		if err != nil {
			return err
		}
		return d.compute.follow(ctx, instance.InstanceId, func(i types.Instance) (bool, error) {
			if isEnding(i) {
				return false, d.compute.launchFailure(spec, i)
			}
			return stateOf(i) != pending, nil
		})
	})
	if err != nil {
		return hypervisor.VM{}, err
	}
	return d.VM(ctx, spec.ID)
}

// launchFailure explains why EC2 has terminated a new instance. EC2 checks the volumes only after it has accepted the request.
func (c compute) launchFailure(spec hypervisor.VMSpec, i types.Instance) error {
	failure := c.errorf("terminated the instance of VM %s as it started: %s", spec.Name, reasonOf(i))
	if strings.Contains(reasonOf(i), "VolumeLimitExceeded") {
		failure.Code = model.CodeInsufficientCapacity
		return failure.WithAction(raiseQuota)
	}
	return failure.WithAction(retryOrGrantKey)
}

func (d *Driver) launch(ctx context.Context, spec hypervisor.VMSpec) (instance types.Instance, _ error) {
	if err := d.compute.checkSpec(ctx, spec); err != nil {
		return instance, err
	}
	image, err := d.snapshots.bootable(ctx, spec.ImageID)
	if err != nil {
		return instance, err
	}
	cards, err := d.network.interfacesOf(ctx, spec.ID)
	cards = slices.DeleteFunc(cards, func(card types.NetworkInterface) bool {
		return aws.ToString(card.MacAddress) != spec.Networks[0].MACAddress
	})
	if err != nil || len(cards) == 0 {
		return instance, cmp.Or[error](err, d.errorf("has lost the network interface of VM %s", spec.Name).WithAction("replace the node with 'pleiad node replace NODE'"))
	}
	card := cards[0].NetworkInterfaceId
	request := d.compute.launchRequest(spec, image, types.InstanceNetworkInterfaceSpecification{NetworkInterfaceId: card})
	err = d.withToken(ctx, aws.ToString(card), func(token *string) (bool, error) {
		request.ClientToken = token
		out, err := d.ec2.RunInstances(ctx, request, despite(interfaceNotFound, imageNotFound))
		if err == nil {
			instance, err = first(out.Instances, nil)
		}
		return isEnding(instance) && err == nil, err
	})
	return instance, err
}

func (c compute) checkSpec(ctx context.Context, spec hypervisor.VMSpec) error {
	sizes, err := c.offered(ctx)
	switch _, offered := sizes[types.InstanceType(spec.Size)]; {
	case err != nil:
		return err
	case !offered:
		return c.errorf("has no instance type %q", spec.Size).WithAction(runCheck)
	case !spec.Node || len(spec.Disks) > 0:
		return model.CapabilityStandaloneVMs.Refusal("host " + c.host.Name)
	case len(spec.Networks) != 1:
		return model.CapabilitySeveralNetworks.Refusal("host " + c.host.Name)
	case len(spec.UserData) > maxUserData:
		return model.Errorf(model.CodeUnsupported, "the user data has %d bytes; EC2's limit is %d", len(spec.UserData), maxUserData).WithAction("shorten it")
	}
	return c.checkDatastore(spec.Datastore)
}

func (c compute) launchRequest(spec hypervisor.VMSpec, image ami, card types.InstanceNetworkInterfaceSpecification) *ec2.RunInstancesInput {
	card.DeviceIndex = aws.Int32(0)
	tagging := c.tagging(markOfVM(spec), types.ResourceTypeInstance, types.ResourceTypeVolume)
	for i := range tagging { // so that bills can be split
		for _, pair := range [][2]string{{"pleiad-tenant", spec.Tenant}, {"pleiad-project", spec.Project}, {"pleiad-cluster", spec.Cluster}} {
			if pair[1] != "" {
				tagging[i].Tags = append(tagging[i].Tags, types.Tag{Key: &pair[0], Value: new(tagText(pair[1]))})
			}
		}
	}
	root := &types.EbsBlockDevice{VolumeSize: new(max(gibibytes(spec.Resources.Disk), image.size)), VolumeType: volumeType, Encrypted: new(true), DeleteOnTermination: new(true)}
	return &ec2.RunInstancesInput{
		ImageId: image.id, InstanceType: types.InstanceType(spec.Size), MinCount: aws.Int32(1), MaxCount: aws.Int32(1), TagSpecifications: tagging,
		NetworkInterfaces:   []types.InstanceNetworkInterfaceSpecification{card},
		BlockDeviceMappings: []types.BlockDeviceMapping{{DeviceName: new(rootDevice), Ebs: root}},
		UserData:            new(base64.StdEncoding.EncodeToString(spec.UserData)),
		// With a limit of one hop, only containers on the node's own network can get a token.
		MetadataOptions: &types.InstanceMetadataOptionsRequest{
			HttpEndpoint: types.InstanceMetadataEndpointStateEnabled, HttpTokens: types.HttpTokensStateRequired, HttpPutResponseHopLimit: aws.Int32(1),
		},
	}
}
