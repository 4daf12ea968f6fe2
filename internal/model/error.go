package model

import (
	"errors"
	"fmt"
	"strings"
)

// Code identifies a class of errors. Most codes are Photon Controller's, so that its
// clients recognise them.
type Code string

// Codes of Photon Controller's API.
const (
	CodeQuotaError                Code = "QuotaError"
	CodeStateError                Code = "StateError"
	CodeInsufficientCapacity      Code = "InsufficientCapacity"
	CodeNotEnoughCPU              Code = "NotEnoughCpuResource"
	CodeNotEnoughMemory           Code = "NotEnoughMemoryResource"
	CodeNotEnoughDatastore        Code = "NotEnoughDatastoreCapacity"
	CodeUnfulfillableAffinities   Code = "UnfullfillableAffinities" // Photon's spelling
	CodeUnfulfillableDisks        Code = "UnfullfillableDiskAffinities"
	CodeMoreThanOneHostAffinity   Code = "MoreThanOneHostAffinity"
	CodePersistentDiskAttached    Code = "PersistentDiskAttached"
	CodeNoISOAttached             Code = "NoIsoAttached"
	CodeISOAlreadyAttached        Code = "IsoAlreadyAttached"
	CodeNoSuchResource            Code = "NoSuchResource"
	CodeInvalidFlavorSpec         Code = "InvalidFlavorSpecification"
	CodeFlavorInUse               Code = "FlavorInUse"
	CodeContainerNotEmpty         Code = "ContainerNotEmpty"
	CodeConcurrentTask            Code = "ConcurrentTask"
	CodeNameTaken                 Code = "NameTaken"
	CodeInvalidEntity             Code = "InvalidEntity"
	CodeInvalidJSON               Code = "InvalidJson"
	CodeInvalidVMState            Code = "InvalidVmState"
	CodeInvalidImageState         Code = "InvalidImageState"
	CodeInvalidOperation          Code = "InvalidOperation"
	CodeDeploymentAlreadyExist    Code = "DeploymentAlreadyExist"
	CodePortGroupNotFound         Code = "PortGroupNotFound"
	CodeImageUploadError          Code = "ImageUploadError"
	CodeUnsupportedImageFileType  Code = "UnsupportedImageFileType"
	CodeInvalidTicketSubdivide    Code = "InvalidResourceTicketSubdivide"
	CodeHostHasVMs                Code = "HostHasVms"
	CodeHostZoneAlreadySet        Code = "HostAvailabilityZoneAlreadySet"
	CodeDuplicateHost             Code = "DuplicateHost"
	CodeInvalidQueryParams        Code = "InvalidQueryParams"
	CodeInvalidPageSize           Code = "InvalidPageSize"
	CodeInvalidNetworkConfig      Code = "InvalidNetworkConfig"
	CodeInvalidNetworkState       Code = "InvalidNetworkState"
	CodeMissingAuthToken          Code = "MissingAuthToken"
	CodeInvalidAuthToken          Code = "InvalidAuthToken"
	CodeExpiredAuthToken          Code = "ExpiredAuthToken"
	CodeMalformedAuthToken        Code = "MalformedAuthToken"
	CodeAccessForbidden           Code = "AccessForbidden"
	CodeSystemPaused              Code = "SystemPaused"
	CodeNotFound                  Code = "NotFound"
	CodeTenantNotFound            Code = "TenantNotFound"
	CodeProjectNotFound           Code = "ProjectNotFound"
	CodeResourceTicketNotFound    Code = "ResourceTicketNotFound"
	CodeFlavorNotFound            Code = "FlavorNotFound"
	CodeAvailabilityZoneNotFound  Code = "AvailabilityZoneNotFound"
	CodeVMNotFound                Code = "VmNotFound"
	CodeDiskNotFound              Code = "DiskNotFound"
	CodeNetworkNotFound           Code = "NetworkNotFound"
	CodeDatastoreNotFound         Code = "DatastoreNotFound"
	CodeTaskNotFound              Code = "TaskNotFound"
	CodeHostNotFound              Code = "HostNotFound"
	CodeMachineNotFound           Code = "MachineNotFound"
	CodeOrphanNotFound            Code = "OrphanNotFound"
	CodeDeploymentNotFound        Code = "DeploymentNotFound"
	CodeImageNotFound             Code = "ImageNotFound"
	CodeClusterNotFound           Code = "ClusterNotFound"
	CodeClusterTypeNotConfigured  Code = "ClusterTypeNotConfigured"
	CodeClusterTypeAlreadyEnabled Code = "ClusterTypeAlreadyConfigured"
	CodePageExpired               Code = "PageExpired"
	CodeTooManyRequests           Code = "TooManyRequests"
	CodeInternalError             Code = "InternalError"
	CodeHostProvisionFailed       Code = "HostProvisionFailed"

	// Codes of our own, for causes that have no code in Photon's API.
	CodeRequestTooLarge   Code = "RequestTooLarge" // the request body exceeds the limit of its route
	CodeStorageFull       Code = "StorageFull"     // the store or the server's disk is full
	CodeReplicaNotFound   Code = "ReplicaNotFound"
	CodeStoreUnavailable  Code = "StoreUnavailable"  // the store does not answer; nothing was changed
	CodeImageFileGone     Code = "ImageFileGone"     // no reachable server has the image's file
	CodeHostUnreachable   Code = "HostUnreachable"   // the host's address does not answer
	CodeHostCertificate   Code = "HostCertificate"   // the host's certificate is not the expected one
	CodeHostUnauthorized  Code = "HostUnauthorized"  // the host refused our credentials
	CodeHostDriver        Code = "HostDriver"        // the service that answered is not the expected hypervisor
	CodeHostCheckFailed   Code = "HostCheckFailed"   // the inspection of the host found errors
	CodeHostLimits        Code = "HostLimits"        // a kernel limit of the host is too low for the request
	CodeNodeNotReporting  Code = "NodeNotReporting"  // a node's agent did not report in time
	CodeNodeStepFailed    Code = "NodeStepFailed"    // a step of a node's plan failed
	CodeHypervisorError   Code = "HypervisorError"   // the hypervisor refused or failed an operation
	CodeUnsupported       Code = "Unsupported"       // the hypervisor or the cluster type cannot do this
	CodeInvalidRegistered Code = "AlreadyRegistered" // a node's one-time token was already used with another key
)

// Error is an error that a user can act on. It is passed on unchanged, from where the cause
// is known to the API's answer or the failed step of a task.
type Error struct {
	Code    Code              `json:"code"`
	Message string            `json:"message" doc:"The cause, with the field and limit if there is one."`
	Data    map[string]string `json:"data"`
	// Action is what the user can do next. It is empty if the message already says it.
	Action string `json:"action,omitempty" doc:"What to do next."`
}

// Errorf returns an Error with a formatted message. It does not support %w: an Error
// replaces its cause.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...), Data: map[string]string{}}
}

// With adds an entry to the error's data and returns the error.
func (e *Error) With(key, value string) *Error {
	if e.Data == nil {
		e.Data = map[string]string{}
	}
	e.Data[key] = value
	return e
}

// WithAction sets the next action and returns the error.
func (e *Error) WithAction(format string, args ...any) *Error {
	e.Action = fmt.Sprintf(format, args...)
	return e
}

// Error returns code, message and next action in one line.
func (e *Error) Error() string {
	s := string(e.Code) + ": " + e.Message
	if e.Action != "" {
		s += " (" + e.Action + ")"
	}
	return s
}

// Is lets errors.Is match an Error by its code; see ErrorOf.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code && t.Message == ""
}

// ErrorOf returns a target for errors.Is that matches any Error with this code.
func ErrorOf(code Code) error { return &Error{Code: code} }

// AsError returns the Error in err's chain. Any other error becomes an InternalError
// without the original text, which is only for logs.
func AsError(err error) *Error {
	var e *Error
	if errors.As(err, &e) {
		return e
	}
	return Errorf(CodeInternalError, "an internal error occurred").
		WithAction("search the server's log for the request id")
}

// Status returns the HTTP status of the code, as in Photon's API. The numbers are literals
// because a pure package must not import net/http.
func (c Code) Status() int {
	if strings.HasSuffix(string(c), "NotFound") {
		return 404
	}
	switch c {
	case CodeMissingAuthToken, CodeInvalidAuthToken, CodeExpiredAuthToken, CodeLoginFailed:
		return 401
	case CodeAccessForbidden, CodeSystemPaused:
		return 403
	case CodeClusterTypeNotConfigured, CodePageExpired:
		return 404
	case CodeAlreadyDone:
		return 409
	case CodeVersionConflict:
		return 412
	case CodeIdempotencyKeyReused:
		return 422
	case CodeTooManyRequests:
		return 429
	case CodeRequestTooLarge:
		return 413
	case CodeStoreUnavailable, CodeProviderUnavailable:
		return 503
	case CodeStorageFull:
		return 507
	case CodeInternalError, CodeHostProvisionFailed, CodeHypervisorError:
		return 500
	default:
		return 400
	}
}
