package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
)

const (
	ec2Vendor   = "Amazon EC2"
	ec2Metadata = "http://169.254.169.254"
	// metadataVariable names another address of the service, as it does for Amazon's own programs.
	metadataVariable = "AWS_EC2_METADATA_SERVICE_ENDPOINT"
	// dhcpFile gives an instance its address until the agent knows it.
	dhcpFile = "/run/systemd/network/06-pleiad-ec2.network"
	// leaseTimeout limits the wait for that address.
	leaseTimeout    = time.Minute
	metadataTimeout = 2 * time.Second
)

// ec2Instance reads the user data of an instance, with version 2 of the metadata service.
type ec2Instance struct {
	*network
	// endpoint replaces the service's address.
	endpoint string
}

// service returns the address of the metadata service, or "" if this machine must not ask one.
func (e ec2Instance) service() string {
	s := surveyor{root: e.root}
	if s.exists(filepath.Join(networkDir, networkPrefix+"0.network")) { // user data does not change
		return ""
	}
	// A container sees the firmware of its host, and must not take the host's identity.
	if s.line("/sys/class/dmi/id/sys_vendor") == ec2Vendor && !s.exists(featurePaths["container"]) {
		return cmp.Or(e.endpoint, ec2Metadata)
	}
	return e.endpoint
}

func (e ec2Instance) read(ctx context.Context) (bootstrap.Bootstrap, error) {
	service := e.service()
	if service == "" {
		return bootstrap.Bootstrap{}, errAbsent
	}
	// The service answers only to the instance's own address.
	path := filepath.Join(e.root, dhcpFile)
	if _, err := writeFile(path, []byte(networkFile(model.VMNetwork{}, true)), 0o644); err != nil {
		return bootstrap.Bootstrap{}, err
	}
	e.reload(ctx)
	ctx, cancel := context.WithTimeout(ctx, leaseTimeout)
	defer cancel()
	userData, err := readUserData(ctx, service)
	for err != nil && !errors.Is(err, errAbsent) && retry.Pause(ctx, 200*time.Millisecond) {
		userData, err = readUserData(ctx, service)
	}
	if err != nil {
		return bootstrap.Bootstrap{}, err
	}
	b, err := bootstrap.ParseUserData(userData)
	if err != nil {
		return b, err
	}
	return b, os.Remove(path) // the next reload applies the static address
}

func readUserData(ctx context.Context, service string) ([]byte, error) {
	token, err := askMetadata(ctx, http.MethodPut, service+"/latest/api/token", "X-aws-ec2-metadata-token-ttl-seconds", "60")
	if err != nil {
		return nil, err
	}
	return askMetadata(ctx, http.MethodGet, service+"/latest/user-data", "X-aws-ec2-metadata-token", string(token))
}

func askMetadata(ctx context.Context, method, url, header, value string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set(header, value)
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request) // without proxies or redirects
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Body.Close() }()
	switch answer.StatusCode {
	case http.StatusOK:
		return io.ReadAll(io.LimitReader(answer.Body, bootstrap.MaxSize+1))
	case http.StatusNotFound:
		return nil, errAbsent
	}
	return nil, fmt.Errorf("%s %s: %s", method, url, answer.Status)
}
