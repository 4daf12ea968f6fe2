package diskspace

import (
	_ "embed"
	"fmt"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

//go:embed scripts/guard.sh
var guardScript string

var guardProgram = program(guardScript)

const (
	guardUnit = "pleiad-disk-guard.service"
	guardFile = "/usr/local/sbin/pleiad-disk-guard"
	hookFile  = "/usr/local/sbin/pleiad-disk-level"
)

const guardUnitText = `[Unit]
Description=Reserve on the data disk
RequiresMountsFor=%[1]s

[Service]
ExecStart=` + guardFile + ` %[1]s ` + hookFile + `
Restart=always
RestartSec=2

[Install]
WantedBy=multi-user.target
`

// Guard returns the steps that keep a reserve on the data disk at path. The guard runs the shell code
// in hook with the argument "normal", "full" or "critical"; docs/reference/kind-data.md says when.
func Guard(path, hook string) []plan.Step {
	const interpreter = "#!/bin/sh\n"
	return []plan.Step{
		{ID: "disk-guard", Title: "Install the guard of the data disk", Files: []plan.File{
			{Path: guardFile, Mode: "0755", Content: []byte(interpreter + guardProgram)},
			{Path: hookFile, Mode: "0755", Content: []byte(interpreter + hook + "\n")},
			{Path: "/etc/systemd/system/" + guardUnit, Mode: "0644", Content: fmt.Appendf(nil, guardUnitText, path)},
		}},
		{ID: "guard-disk", Title: "Keep a reserve on the data disk", LogUnits: []string{guardUnit},
			Command: &plan.Command{Argv: []string{"sh", "-ec", `systemctl enable --no-reload "$0"; systemctl start "$0"`, guardUnit}}},
	}
}
