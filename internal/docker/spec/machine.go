package spec

import (
	_ "embed"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var (
	//go:embed files/pleiad-container.service
	serviceFile []byte
	//go:embed files/docker.conf
	engineDropIn []byte
	//go:embed files/firewall.nft
	firewallFile []byte
	//go:embed files/link.sh
	linkScript string
	//go:embed files/release.sh
	releaseScript string
)

const (
	// Socket is where a machine's Engine listens.
	Socket = "/run/docker.sock"

	engineUnit  = "docker.service"
	networkUnit = "pleiad-container.service"
	settingsDir = "/etc/pleiad-container/"

	stepEngine  = "engine"
	observeGone = "gone"
)

// Role describes the machines of containers. They boot the image of swarms, for its Engine.
var Role = kind.SoloRole{Name: "container", Type: model.Swarm, Like: "worker", Steps: engineSteps}

// engineSteps start an Engine that leaves the network to the machine.
func engineSteps(v kind.View) []plan.Step {
	config, _ := json.Marshal(map[string]any{ // it has only plain values
		"hosts": []string{"unix://" + Socket}, "bridge": "none", "iptables": false, "ip-forward": false,
		"registry-mirrors": append([]string{}, egress.DockerMirrors(v.Egress)...),
		"log-driver":       "json-file", "log-opts": map[string]string{"max-file": "3", "max-size": "10m"},
	})
	files := plan.Step{ID: "engine-files", Title: "Configure the Docker Engine", Files: []plan.File{
		file("/etc/systemd/system/"+networkUnit, serviceFile),
		file("/etc/systemd/system/"+engineUnit+".d/pleiad-container.conf", engineDropIn),
		file(settingsDir+"firewall.nft", firewallFile),
		file("/etc/docker/daemon.json", config),
	}}
	start := plan.Step{ID: stepEngine, Title: "Start the Docker Engine", LogUnits: []string{engineUnit, networkUnit}, Command: &plan.Command{
		Argv: shell("systemctl daemon-reload && systemctl restart " + engineUnit), Env: []string{"VERSION=" + files.Hash()}, TimeoutSeconds: 600,
	}}
	states, _ := nodestate.Of([]kind.NodeSpec{{Name: v.Nodes[0].VM.Name}}, v)
	n := &states[0]
	n.SetPlan(plan.Plan{Steps: []plan.Step{files, start}})
	egress.RollOut(v, egress.Runtime{Unit: engineUnit, MaxRestarts: 1}, []*nodestate.State{n}, func(*nodestate.State) bool { return true })
	return n.Plan.Steps
}

func file(path string, content []byte) plan.File {
	return plan.File{Path: path, Mode: "0644", Content: content}
}

func shell(script string, args ...string) []string {
	return append([]string{"sh", "-c", script, "sh"}, args...)
}

// EngineRuns reports whether a machine has started its Engine with the settings in its plan, which may be nil.
func EngineRuns(told *plan.Plan, r *plan.Report) bool {
	return told != nil && len(RoleSteps(told)) > 0 && r.AllDone(plan.Plan{Steps: RoleSteps(told)})
}

// RoleSteps returns the steps of Role in a machine's plan, if it has them. They never change while the machine has a
// container, because that would restart it.
func RoleSteps(told *plan.Plan) []plan.Step {
	return told.Steps[:slices.IndexFunc(told.Steps, func(s plan.Step) bool { return s.ID == stepEngine })+1]
}

// Observations let a machine report that its Engine has removed the container.
func Observations(c *Container) []plan.Observation {
	if !c.AutoRemove || c.ID == "" {
		return nil
	}
	return []plan.Observation{{ID: observeGone, IntervalSeconds: 1, Argv: shell(`[ -d "/var/lib/docker/containers/$1" ] || echo gone`, c.ID)}}
}

// IsGone reports whether a machine has seen its Engine remove the container. It works on a nil Report.
func IsGone(r *plan.Report) bool {
	output, _ := r.Saw(observeGone)
	return output != ""
}

// MountCommands let a container use the attached disk of a volume. They can be repeated.
func MountCommands(volumeName string, d *model.AttachedDisk) [][]string {
	commands := [][]string{shell(diskspace.MountScript, d.Path, "root", d.Serial)}
	if d.Serial != "" {
		commands = append(commands, shell(diskspace.GrowScript, d.Path, strconv.FormatInt(int64(d.CapacityGB)<<30, 10)))
	}
	return append(commands, shell(linkScript, volumeName, d.Path))
}

// ReleaseCommand makes it safe to detach the disk of a volume. It fails if the container runs.
func ReleaseCommand(c *Container, volumeName string, d *model.AttachedDisk) []string {
	return shell(releaseScript, volumeName, d.Path, d.Serial, c.ID)
}
