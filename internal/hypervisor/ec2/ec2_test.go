package ec2

import (
	"errors"
	"strings"
	"testing"

	"github.com/aws/smithy-go"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// These tests send no request. Those that do are in test/ec2.

func TestAddressNamesTheRegion(t *testing.T) {
	for address, want := range map[string]string{
		"ec2.eu-central-1.amazonaws.com": "eu-central-1", "EC2.us-gov-west-1.amazonaws.com:443": "us-gov-west-1", "ec2.cn-north-1.amazonaws.com.cn": "cn-north-1",
		"ec2.eu-central-1.amazonaws.com.example": "", "eu-central-1": "", "unix:/run/ec2": "",
	} {
		target := hypervisor.Target{Address: address}
		s, err := settingsOf(target)
		if recognized := (Connector{}).Describe().Recognizes(target); s.region != want || s.endpoint != nil || (err == nil) != (want != "") || recognized != (want != "") {
			t.Errorf("%s: got %+v, error %v, recognized %t; want region %q", address, s, err, recognized, want)
		}
	}
	for text, target := range map[string]hypervisor.Target{
		"omit the setting":     {Metadata: map[string]string{"region": "us-east-1"}},
		"omit the fingerprint": {Fingerprint: strings.Repeat("ab", 32)},
	} {
		target.Address = "ec2.eu-central-1.amazonaws.com"
		if _, err := settingsOf(target); err == nil || !strings.Contains(model.AsError(err).Action, text) {
			t.Errorf("got error %v, want the advice to %s", err, text)
		}
	}
}

func TestRefusalsAreExplained(t *testing.T) {
	for code, want := range map[string]model.Code{
		"AuthFailure": model.CodeHostUnauthorized, "AccessDeniedException": model.CodeHypervisorError, "RequestLimitExceeded": model.CodeHostUnreachable,
		"RouteLimitExceeded": model.CodeInsufficientCapacity, "ServiceQuotaExceededException": model.CodeInsufficientCapacity,
		"InsufficientFreeAddressesInSubnet": model.CodeInsufficientCapacity,
	} {
		refusal := &smithy.GenericAPIError{Code: code, Message: "No. Encoded authorization failure message: abc"}
		err := new(session).explain("ask", &smithy.OperationError{ServiceID: "Service Quotas", OperationName: "GetServiceQuota", Err: refusal})
		if !errors.Is(err, model.ErrorOf(want)) || model.AsError(err).Action == "" || strings.Contains(err.Error(), "Encoded") {
			t.Errorf("%s: got %v, want code %s, a next action and no encoded details", code, err, want)
		}
		if isForbidden(refusal) && !strings.Contains(err.Error(), "servicequotas:GetServiceQuota") {
			t.Errorf("got %v, want the missing permission", err)
		}
	}
}
