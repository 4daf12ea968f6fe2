package kubernetes

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var (
	//go:embed scripts/check-settings.sh
	checkSettingsScript string
	//go:embed scripts/apply-settings.sh
	applySettingsScript string
	//go:embed scripts/programs.sh
	programsScript string
)

const (
	stepCheck         = "check-settings"
	stepSettingsFiles = "settings-files"
	observeCrashes    = "crashes"

	// refusalStatus is how checkSettingsScript ends if another attempt would not help.
	refusalStatus = "exit status 3:"

	recordVariable  = "SETTINGS"
	checkedVariable = "CHECK"

	settingsDir = "/etc/pleiad-settings"
	// kubeletDropIns is where a node keeps the defaults for its size. The users' file comes after them.
	kubeletDropIns = "/run/pleiad-node/kubelet"

	kubeletUnitDropIn = `[Service]
EnvironmentFile=` + settingsDir + `/kubelet.env
ExecStartPre=/usr/bin/install -D ` + settingsDir + `/kubelet.conf ` + kubeletDropIns + `/90-settings.conf
`
	// A node in a VM tunes its kernel before each start of containerd, so sysctl.d would be too early.
	containerdUnitDropIn = `[Service]
ExecStartPost=-/usr/sbin/sysctl --quiet --load=` + settingsDir + `/sysctl.conf
`
)

// flagSettings has the setting with the flags of each program of the control plane.
var flagSettings = []struct{ program, setting string }{
	{"kube-apiserver", kubesettings.APIServerFlags},
	{"kube-controller-manager", kubesettings.ControllerManagerFlags},
	{"kube-scheduler", kubesettings.SchedulerFlags},
}

func commandLine(flags []kubesettings.Flag) (line string) {
	for _, f := range flags {
		line += " " + f.String()
	}
	return line
}

// checkStep returns the step that fails unless a node accepts all flags, feature gates and sysctls. It changes nothing.
func (s nodeSettings) checkStep(n *node, img images) plan.Step {
	var lines []byte
	check := func(setting, program, image string, flags []kubesettings.Flag) {
		if len(s.Flags[setting]) > 0 {
			lines = fmt.Appendf(lines, "flags %s %s %s%s\n", setting, program, image, commandLine(flags))
		}
	}
	check(kubesettings.KubeletFlags, "kubelet", "-", s.Flags[kubesettings.KubeletFlags])
	if n.Spec.Role == RoleMaster {
		for _, p := range flagSettings {
			image := img.Repository + "/" + p.program + ":" + img.Version
			check(kubesettings.FeatureGates, p.program, image, s.Flags[kubesettings.FeatureGates])
			check(p.setting, p.program, image, s.flagsOf(p.setting)) // a flag may need a gate
		}
	}
	for _, p := range s.Sysctls {
		lines = fmt.Appendf(lines, "sysctl %s %s\n", p.Key, p.Value)
	}
	if n.Member {
		lines = fmt.Appendf(lines, "room %s\n", n.Spec.Name)
	}
	return plan.Step{ID: stepCheck, Title: "Check the settings",
		Command: &plan.Command{Argv: shell(checkSettingsScript), Stdin: lines, Report: true, TimeoutSeconds: remedyTimeout}}
}

func (s nodeSettings) kubeletFiles() (config, environment []byte) {
	config = mustJSON(struct {
		typeMeta
		kubesettings.Kubelet
	}{typeMeta{"kubelet.config.k8s.io/v1beta1", "KubeletConfiguration"}, s.Kubelet})
	// The kubelet of an image from v0.4.0 or earlier has no such directory.
	return config, fmt.Appendf(nil, "KUBELET_EXTRA_ARGS=\"--config-dir=%s%s\"\n", kubeletDropIns, commandLine(s.Flags[kubesettings.KubeletFlags]))
}

func (s nodeSettings) filesStep() plan.Step {
	config, environment := s.kubeletFiles()
	sysctls := []byte{}
	for _, p := range s.Sysctls {
		sysctls = fmt.Appendf(sysctls, "%s = %s\n", p.Key, p.Value)
	}
	return plan.Step{ID: stepSettingsFiles, Title: "Write the settings", Files: []plan.File{
		{Path: settingsDir + "/kubelet.conf", Mode: "0644", Content: config},
		{Path: settingsDir + "/kubelet.env", Mode: "0644", Content: environment},
		{Path: settingsDir + "/sysctl.conf", Mode: "0644", Content: sysctls},
		{Path: "/etc/systemd/system/kubelet.service.d/90-settings.conf", Mode: "0644", Content: []byte(kubeletUnitDropIn)},
		{Path: "/etc/systemd/system/containerd.service.d/90-settings.conf", Mode: "0644", Content: []byte(containerdUnitDropIn)},
	}}
}

// applyStep takes what applySettingsScript must restart.
func (s nodeSettings) applyStep(restarts ...string) plan.Step {
	return plan.Step{ID: lifecycle.StepSettings, Title: "Apply the settings", Command: &plan.Command{
		Argv: shell(applySettingsScript, restarts...), TimeoutSeconds: 60,
		Env: []string{recordVariable + "=" + s.record, "CONFIGURATION=" + initConfigFile, "CPU_POLICY=" + cmp.Or(s.Kubelet.CPUManagerPolicy, "none")},
	}}
}

// restartsAfter returns the arguments of applyStep for a node that runs with other settings.
func (s nodeSettings) restartsAfter(was nodeSettings, role string, hasPeers bool) (restarts []string) {
	config, environment := s.kubeletFiles()
	if oldConfig, oldEnvironment := was.kubeletFiles(); !bytes.Equal(config, oldConfig) || !bytes.Equal(environment, oldEnvironment) {
		restarts = append(restarts, "kubelet")
	}
	differs := func(setting string) bool { return !slices.Equal(s.flagsOf(setting), was.flagsOf(setting)) }
	if role != RoleMaster {
		return restarts
	}
	if differs(kubesettings.APIServerFlags) && hasPeers {
		restarts = append(restarts, "address")
	}
	if differs(kubesettings.APIServerFlags) || differs(kubesettings.ControllerManagerFlags) || differs(kubesettings.SchedulerFlags) {
		restarts = append(restarts, "control-plane")
	}
	return restarts
}

// flagsOf returns the users' flags for a program of the control plane, by the name of their setting.
func (s nodeSettings) flagsOf(setting string) []kubesettings.Flag {
	return slices.Concat(s.Flags[setting], s.Flags[kubesettings.FeatureGates])
}

// tune adds the users' flags to a component. They replace Pleiad's and kubeadm's flags of the same name.
func (s nodeSettings) tune(c *component, setting string) {
	flags := s.flagsOf(setting)
	has := func(name string) bool {
		return slices.ContainsFunc(flags, func(f kubesettings.Flag) bool { return f.Name == name })
	}
	c.ExtraArgs = slices.DeleteFunc(c.ExtraArgs, func(a argument) bool { return has(a.Name) })
	if plugins := "enable-admission-plugins"; has(plugins) {
		c.ExtraArgs = append(c.ExtraArgs, argument{plugins, "NodeRestriction"}) // the API server joins the lists
	}
	for _, f := range flags {
		c.ExtraArgs = append(c.ExtraArgs, argument(f))
	}
}

// confirmStep waits until a node's programs run with what a step has applied. It fails at once if one keeps crashing.
func confirmStep(n *node, apply plan.Step) plan.Step {
	step := plan.Step{ID: lifecycle.StepConfirm, Title: "Wait for the node's programs",
		Command: &plan.Command{Argv: shell(programsScript, "wait", n.Spec.Name), TimeoutSeconds: remedyTimeout}}
	return nodestate.WithVariable(step, "APPLIED", apply.Hash())
}
