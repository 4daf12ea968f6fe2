// Package pleiad holds the source of Pleiad's programs that run inside nodes. The image builder
// compiles them, so users install one program while nodes run small ones. It also holds the files
// that the manual links to.
package pleiad

import "embed"

// NodeSource is the part of this module that the programs in nodes need.
//
//go:embed cmd/pleiad-addons/*.go internal/rules/addon/*.go internal/node/installer/*.go
//go:embed go.mod go.sum cmd/pleiad-agent/*.go
//go:embed internal/input/folderfile/*.go internal/input/*.go internal/input/userfile/*.go internal/input/yamlfile/*.go
//go:embed internal/base/atomicfile/*.go internal/base/mask/*.go internal/model/*.go internal/rules/plan/*.go
//go:embed internal/node/*.go internal/node/bootstrap/*.go internal/node/call/*.go internal/node/wire/*.go
//go:embed internal/node/endpoint/*.go
//go:embed internal/base/retry/*.go internal/base/retry/failover/*.go
//go:embed cmd/pleiad-csi/*.go internal/node/csi/*.go
var NodeSource embed.FS
