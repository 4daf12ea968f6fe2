package pleiad

import "embed"

// Attachments has the files outside the folder docs that readers of the manual need.
//
//go:embed CHANGELOG.md CONTRIBUTING.md SECURITY.md deploy/monitoring deploy/terraform/*.tf examples/*.yaml
//go:embed examples/rabbitmq/kind.yaml kinds/cassandra/kind.yaml kinds/valkey/kind.yaml
//go:embed internal/kind/kubernetes/apiserver/audit.yaml internal/kind/kubesettings/protected.go
var Attachments embed.FS
