// Package link is the protocol between the servers and an operator's own machines.
//
// A machine joins once with a token, and from then on authenticates with a key that it has made
// itself. It keeps one connection to each server. After an upgrade of that connection the roles are
// reversed: the server sends requests over HTTP/2, and the machine answers them.
package link

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// The server's routes for machines. Each takes the machine's key as a bearer token.
const (
	PathJoin  = "/machine/v1/join"  // POST Join, answered by Welcome
	PathHello = "/machine/v1/hello" // POST Hello, answered by Welcome
	PathLink  = "/machine/v1/link"  // GET, upgraded to Protocol
	Protocol  = "pleiad-machine"
	// HeaderCards has the MAC addresses of the machine that opens a link, separated by commas.
	HeaderCards = "Pleiad-Cards"
	// MaxRequest limits a Join and a Hello, in bytes.
	MaxRequest = 128 << 10
)

// Hello tells a server what a machine has.
type Hello struct {
	Inventory model.MachineInventory `json:"inventory"`
}

// Join is a machine's first request.
type Join struct {
	Hello
	Token string `json:"token"`
	Name  string `json:"name"`
}

// Welcome tells a machine where the servers are, and how to recognize them.
type Welcome struct {
	Name    string   `json:"name"`
	Servers []string `json:"servers"`
	// CAs are SHA-256 fingerprints. There are two during a rotation.
	CAs []string `json:"cas"`
}

// Fingerprint returns what the servers keep of a key or a token.
func Fingerprint(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

const tokenPrefix = "pleiad-join"

// Token returns a join token, which also tells the machine the fingerprint of the servers' CA.
func Token(secret, ca string) string { return tokenPrefix + "." + secret + "." + ca }

// LooksLikeToken reports whether a text starts like a join token, and so must not appear in a message.
func LooksLikeToken(text string) bool { return strings.HasPrefix(text, tokenPrefix+".") }

// CAOf returns the fingerprint in a join token.
func CAOf(token string) (string, error) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 || parts[0] != tokenPrefix || len(parts[2]) != 2*sha256.Size {
		return "", model.Errorf(model.CodeInvalidAuthToken, "that is not a whole join token").WithAction("copy all of it from the output of 'pleiad machine token'")
	}
	return parts[2], nil
}

// Op is a request to a machine. Most are the method of hypervisor.Driver with that name.
type Op string

// Values of Op.
const (
	OpStatus          Op = "Status"   // answered by Status
	OpHasImage        Op = "HasImage" // answered by a bool
	OpPutImage        Op = "PutImage" // followed by Args.Size bytes of squashfs
	OpDeleteImage     Op = "DeleteImage"
	OpAssignAddresses Op = "AssignAddresses"
	OpCreateVM        Op = "CreateVM"
	OpVMs             Op = "VMs"
	OpStartVM         Op = "StartVM"
	OpStopVM          Op = "StopVM"
	OpDeleteVM        Op = "DeleteVM" // fails with ConcurrentTask while the machine reboots
	OpCreateDisk      Op = "CreateDisk"
	OpGrowDisk        Op = "GrowDisk"
	OpDisks           Op = "Disks"
	OpAttachDisk      Op = "AttachDisk"
	OpDetachDisk      Op = "DetachDisk"
	OpExportDisk      Op = "ExportDisk"
	OpImportDisk      Op = "ImportDisk"
	OpDeleteDisk      Op = "DeleteDisk"
)

// Args has the arguments of all requests.
type Args struct {
	// ID is that of an image or a VM.
	ID           string            `json:"id,omitempty"`
	Size         int64             `json:"size,omitempty"`
	GraceSeconds int               `json:"graceSeconds,omitempty"`
	VM           hypervisor.VMSpec `json:"vm,omitzero"`
	Disk         hypervisor.DiskAt `json:"disk,omitzero"`
}

// Status is the present state of a machine.
type Status struct {
	Inventory model.MachineInventory `json:"inventory"`
	FreeDisk  int64                  `json:"freeDisk"`
	DNS       []string               `json:"dns,omitempty"`
	// MachineIDs are those of model.HostFacts.
	MachineIDs []string `json:"machineIds"`
	// OwnKernel is false in a system container.
	OwnKernel bool `json:"ownKernel,omitempty"`
	// StubResolver is set if the machine's own systemd-resolved has the address that the node's would use.
	StubResolver bool `json:"stubResolver,omitempty"`
	// Time is the machine's clock in milliseconds since the Unix epoch.
	Time int64 `json:"time"`
}

// The names of a machine's only size and its only datastore.
const (
	SizeName  = model.OwnMachineSize
	Datastore = "local"
)
