package ec2

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	driver "github.com/pleiad/pleiad/internal/hypervisor/ec2"
	"github.com/pleiad/pleiad/test/lab"
)

//go:embed testdata
var testdata embed.FS

const region = "eu-central-1"

// cloud is an account in moto.
type cloud struct {
	*lab.Lab
	*front
	server *httptest.Server
	admin  *ec2.Client // bypasses the front

	Keys       map[string][2]string
	VPC, Table string
	Subnets    map[string]string
}

// policyActions returns the actions that the guide's policy allows.
func policyActions(t *testing.T) (actions []string) {
	t.Helper()
	guide, err := os.ReadFile("../../docs/hosts/ec2.md")
	lab.Check(t, err)
	var policy struct{ Statement []struct{ Action []string } }
	lab.Check(t, json.Unmarshal(regexp.MustCompile("(?s)```json(.*?)```").FindSubmatch(guide)[1], &policy))
	for _, s := range policy.Statement {
		actions = append(actions, s.Action...)
	}
	slices.Sort(actions)
	return slices.Compact(actions)
}

func startCloud(t *testing.T) *cloud {
	t.Helper()
	c := &cloud{Lab: lab.New(t, testdata, "127.0.0.1", "MOTO_PORT")}
	c.Values["PYTHONPATH"], c.Values["AWS_EC2_METADATA_DISABLED"] = "/usr/local/lib/pleiad-test/moto-5.1.22", "true"
	c.Values["INITIAL_NO_AUTH_ACTION_COUNT"], c.Values["MOTO_EC2_LOAD_DEFAULT_AMIS"] = "3", "false"
	c.Render(t, "account.py")
	c.Start(t, "moto", "python3", "-m", "moto.server", "--host", "127.0.0.1", "--port", c.Values["MOTO_PORT"])
	url := "http://" + c.At("MOTO_PORT")
	account := c.Shell(t, `timeout 120 sh -c 'until grep -q "Running on" moto.log; do sleep 0.1; done'; python3 account.py "$@"`, append([]string{url}, policyActions(t)...)...)
	lab.Check(t, json.Unmarshal([]byte(account), c))
	key := aws.Credentials{AccessKeyID: c.Keys["admin"][0], SecretAccessKey: c.Keys["admin"][1]}
	c.admin = ec2.New(ec2.Options{Region: region, BaseEndpoint: &url, Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return key, nil })})
	c.front = newFront(t, c.At("MOTO_PORT"), c.Dir, c.admin)
	c.server = httptest.NewTLSServer(c.front)
	t.Cleanup(c.server.Close)
	return c
}

func (c *cloud) target(user, zone string) hypervisor.Target {
	sum := sha256.Sum256(c.server.Certificate().Raw)
	return hypervisor.Target{
		Name: zone, Address: c.server.Listener.Addr().String(), Fingerprint: hex.EncodeToString(sum[:]), Username: c.Keys[user][0], Password: c.Keys[user][1],
		Metadata: map[string]string{"region": region, "vpc": c.VPC, "availability-zone": region + zone},
	}
}

func connect(t *testing.T, target hypervisor.Target) *driver.Driver {
	t.Helper()
	d, _, err := driver.Connector{}.Connect(t.Context(), target)
	lab.Check(t, err)
	t.Cleanup(func() { lab.Check(t, d.Close()) })
	return d.(*driver.Driver)
}

func filter(name string, values ...string) []types.Filter {
	return []types.Filter{{Name: &name, Values: values}}
}

// instances returns those that are not terminated.
func (c *cloud) instances(t *testing.T) (list []types.Instance) {
	t.Helper()
	out, err := c.admin.DescribeInstances(t.Context(), &ec2.DescribeInstancesInput{Filters: filter("instance-state-name", "running", "stopped"), MaxResults: aws.Int32(1000)})
	lab.Check(t, err)
	for _, r := range out.Reservations {
		list = append(list, r.Instances...)
	}
	return list
}

func (c *cloud) snapshots(t *testing.T, use ...string) []types.Snapshot {
	t.Helper()
	out, err := c.admin.DescribeSnapshots(t.Context(), &ec2.DescribeSnapshotsInput{Filters: filter("tag:pleiad-use", use...)})
	lab.Check(t, err)
	return out.Snapshots
}

// routes returns the interface behind each route for one address.
func (c *cloud) routes(t *testing.T) map[string]string {
	t.Helper()
	out, err := c.admin.DescribeRouteTables(t.Context(), &ec2.DescribeRouteTablesInput{RouteTableIds: []string{c.Table}})
	lab.Check(t, err)
	routes := map[string]string{}
	for _, r := range out.RouteTables[0].Routes {
		if r.NetworkInterfaceId != nil {
			routes[*r.DestinationCidrBlock] = *r.NetworkInterfaceId
		}
	}
	return routes
}

// isEmpty expects that nothing of ours is left, apart from the snapshots of a number of images.
func (c *cloud) isEmpty(t *testing.T, images int) {
	t.Helper()
	ours := filter("tag:pleiad-use", "vm", "disk")
	volumes, err := c.admin.DescribeVolumes(t.Context(), &ec2.DescribeVolumesInput{Filters: ours})
	lab.Check(t, err)
	cards, err := c.admin.DescribeNetworkInterfaces(t.Context(), &ec2.DescribeNetworkInterfacesInput{Filters: ours})
	lab.Check(t, err)
	got := [...]int{len(c.instances(t)), len(volumes.Volumes), len(cards.NetworkInterfaces), len(c.routes(t)), len(c.snapshots(t, "image", "copy", "blank"))}
	if want := [...]int{0, 0, 0, 0, images}; got != want {
		t.Errorf("got %v instances, volumes, interfaces, routes and snapshots, want %v", got, want)
	}
}
