package ec2

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	awsretry "github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	giveKey     = "pass the ID of an active access key with --username, and its secret with --password-file"
	seeGuide    = "see /manual/hosts/ec2 on the server"
	grantPolicy = "give the key's user the IAM policy in the guide; " + seeGuide
	runCheck    = "ask an operator to run 'pleiad host check HOST'"
	raiseQuota  = "request an increase in Amazon's console under Service Quotas, or delete what is not needed"

	retryOrGrantKey = "try again; if the account encrypts volumes with its own key, ask an operator to let Pleiad use it"

	zoneIsFull = "InsufficientInstanceCapacity"
)

// codeOf returns the code with which a service has refused a request, or "".
func codeOf(err error) string {
	if refusal, ok := errors.AsType[smithy.APIError](err); ok {
		return refusal.ErrorCode()
	}
	return ""
}

func hasCode(err error, codes ...string) bool { return slices.Contains(codes, codeOf(err)) }

// ignore returns nil for an error with one of the codes.
func ignore(err error, codes ...string) error {
	if hasCode(err, codes...) {
		return nil
	}
	return err
}

func ignoreGone(err error) error {
	if strings.HasSuffix(codeOf(err), ".NotFound") || errors.Is(err, hypervisor.ErrNotFound) {
		return nil
	}
	return err
}

func isForbidden(err error) bool {
	return hasCode(err, "UnauthorizedOperation", "AccessDenied", "AccessDeniedException")
}

func isThrottled(err error) bool {
	_, throttled := awsretry.DefaultThrottleErrorCodes[codeOf(err)]
	return throttled
}

func isOverQuota(err error) bool {
	code := codeOf(err)
	return strings.HasSuffix(code, "LimitExceeded") || strings.HasSuffix(code, "LimitExceededException") || code == "ServiceQuotaExceededException"
}

// permissionOf returns the action in IAM that a failed request needs.
func permissionOf(err error) string {
	failed, ok := errors.AsType[*smithy.OperationError](err)
	if !ok {
		return "the request"
	}
	return strings.ToLower(strings.ReplaceAll(failed.Service(), " ", "")) + ":" + failed.Operation()
}

// messageOf returns a refusal without the encoded details, which fill a page.
func messageOf(refusal smithy.APIError) string {
	message, _, _ := strings.Cut(refusal.ErrorMessage(), " Encoded authorization failure message")
	return strings.TrimSuffix(refusal.ErrorCode()+": "+strings.TrimSuffix(strings.Join(strings.Fields(message), " "), "."), ": ")
}

func (s *session) errorf(format string, args ...any) *model.Error {
	return s.host.Errorf(model.CodeHypervisorError, format, args...)
}

// explain turns an error of the SDK into one that a user can act on.
func (s *session) explain(action string, err error) error {
	if unanswered, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		return s.host.Unreachable(action, unanswered.Err)
	}
	refusal, ok := errors.AsType[smithy.APIError](err)
	if !ok {
		return s.host.Failed(action, err)
	}
	cause := messageOf(refusal)
	answer, _ := errors.AsType[*smithyhttp.ResponseError](err)
	switch {
	case hasCode(err, "AuthFailure", "InvalidClientTokenId", "SignatureDoesNotMatch", "InvalidSignatureException", "UnrecognizedClientException"):
		return s.host.Errorf(model.CodeHostUnauthorized, "rejected the access key (%s)", refusal.ErrorCode()).
			WithAction(giveKey + "; also check the server's clock, and that the account has enabled the region")
	case hasCode(err, "RequestExpired"):
		return s.errorf("has another time than the server: %s", cause).WithAction("correct the server's clock")
	case isForbidden(err): // HostUnauthorized would stop all logins for a while
		return s.errorf("does not allow Pleiad to %s (%s): %s", action, permissionOf(err), cause).WithAction(grantPolicy)
	case hasCode(err, zoneIsFull, "InsufficientVolumeCapacity"):
		return s.host.Errorf(model.CodeInsufficientCapacity, "has no capacity left to %s: %s", action, cause).WithAction("try again later, or use another flavor or zone")
	case hasCode(err, "InsufficientFreeAddressesInSubnet"):
		return s.host.Errorf(model.CodeInsufficientCapacity, "has no address left to %s: %s", action, cause).WithAction("ask an operator for a larger subnet in the VPC")
	case isThrottled(err), answer != nil && answer.HTTPStatusCode() >= http.StatusInternalServerError:
		return s.host.Errorf(model.CodeHostUnreachable, "did not %s: %s", action, cause).WithAction("try again later; the AWS Health Dashboard shows outages")
	case isOverQuota(err):
		return s.host.Errorf(model.CodeInsufficientCapacity, "has no quota left to %s: %s", action, cause).WithAction(raiseQuota)
	case hasCode(err, "UnknownError"):
		return s.host.Errorf(model.CodeHostDriver, "does not answer like EC2").WithAction("check the address and the port")
	}
	return s.host.Failed(action, errors.New(cause))
}
