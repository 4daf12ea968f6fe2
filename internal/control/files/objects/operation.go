package objects

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// Operation is a step of a plan, with the means to take it: a request, an upload, or a task to wait for.
type Operation struct {
	model.PlanStep
	Request
	Upload  *manifest.Image
	Running *model.Task
	// Creates is set if a new object takes the document's name.
	Creates bool
}

// Request is a call of the API that answers with a task.
type Request struct {
	// Path starts after /v1.
	Method, Path string
	Body         any
}

func request(method, path string, body any) *Operation {
	return &Operation{PlanStep: model.PlanStep{Effect: model.EffectInPlace}, Request: Request{method, path, body}}
}

func post(path string, body any) *Operation { return request(http.MethodPost, path, body) }

func patch(body any) *Operation { return request(http.MethodPatch, "", body) }

// protection returns the operation that changes the deletion protection of a VM or a disk, or nil. on can be nil.
func protection(on *bool, changed manifest.Differences) *Operation {
	return patch(protectionSpec(on)).says("change the deletion protection").removing(changed.In("deletionProtection"))
}

func protectionSpec(on *bool) model.ProtectionSpec {
	return model.ProtectionSpec{DeletionProtection: on != nil && *on}
}

func deletion(effect model.Effect, summary string) *Operation {
	return request(http.MethodDelete, "", nil).says("%s", summary).causing(effect, 0)
}

func (op *Operation) says(format string, args ...any) *Operation {
	op.Summary = fmt.Sprintf(format, args...)
	return op
}

func (op *Operation) causing(effect model.Effect, nodes int) *Operation {
	op.Effect, op.Nodes = effect, nodes
	return op
}

// removing returns nil if there are no differences, so that cmp.Or chooses the first operation that is needed.
func (op *Operation) removing(differences ...manifest.Differences) *Operation {
	if op.Differences = slices.Concat(differences...); len(op.Differences) == 0 {
		return nil
	}
	return op
}

// Digest returns a short text that changes with any of the values.
func Digest(values ...any) string {
	text, _ := json.Marshal(values) // they are parts of a plan, which is JSON
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// fieldNames has the fields whose names in the API differ from those in files.
var fieldNames = strings.NewReplacer(
	"privateIpCidr", "cidr", "dnsServerAddresses", "dns", "lowIpStatic", "rangeStart", "highIpStatic", "rangeEnd", "portGroups.names", "portGroups",
	"hostId", "host", "tenantId", "tenant", "resourceTicket.limits", "limits", "resourceTicket.name", "quota", "capacityGb", "sizeGb",
	"workerCount", "workers", "roleCounts", "nodes", "newCount", "count", "newImageId", "image", "etcdClusterId", "etcdCluster",
	"additionalSubnetIds", "additionalSubnets", "addOnValues", "addOns",
)

var leadingField = regexp.MustCompile(`^(\w+)[\w.-]*`)

// Explain returns the refusal of the operation in the words of files, with the field that it is about.
func (op *Operation) Explain(k manifest.Kind, err error) error {
	refusal, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	refusal.Message, refusal.Action = fieldNames.Replace(refusal.Message), fieldNames.Replace(refusal.Action)
	found := leadingField.FindStringSubmatch(refusal.Message)
	isField := found != nil && slices.ContainsFunc(manifest.FieldsOf(k.Type()), func(f *manifest.Field) bool { return f.Key == found[1] && f.Ref == "" })
	switch {
	case isField:
		return refusal.With("field", found[0])
	case len(op.Differences) > 0:
		return refusal.With("field", strings.Join(op.Differences[0].Path, "."))
	}
	return refusal
}
