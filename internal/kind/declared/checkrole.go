package declared

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	maxRoles     = 16
	maxGroupSize = 9 // of a control plane or a service, as in the controller
	allPorts     = "all"
)

// checkParts checks and compiles what a role, or the defaults, have of their own.
func (l *loader) checkParts(path string, r *role) {
	for key, s := range r.all() {
		l.checkScript(path+"."+key, key, s)
	}
	if (r.Bequeath == nil) != (r.Inherit == nil) {
		l.errorf(path, "bequeath and inherit need each other; add the missing one")
	}
	for _, name := range slices.Sorted(maps.Keys(r.Files)) {
		l.checkFile(path+".files."+name, name, r.Files[name])
	}
	for i, c := range r.Certificates {
		at := fmt.Sprint(path, ".certificates.", i)
		l.checkFormat(at+".dir", c.Dir, pathFormat)
		l.checkFormat(at+".owner", c.Owner, ownerFormat)
		l.checkSecret(at+".issuer", cmp.Or(c.Issuer, secretCA), secretCA)
		for _, name := range c.Names {
			l.checkFormat(at+".names", name, nameFormat)
		}
	}
	for i, s := range r.Services {
		at := fmt.Sprint(path, ".services.", i)
		l.checkFormat(at, s.Unit, unitFormat)
		l.compile(at+".when", condition(s.When), withoutSecrets)
	}
	for i, text := range r.Ports {
		r.Ports[i] = strings.ToLower(text)
		if _, err := firewall.ParsePorts(text); err != nil && r.Ports[i] != allPorts {
			l.errorf(fmt.Sprint(path, ".ports.", i), "%v", err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Symptoms)) {
		l.checkSymptom(path+".symptoms."+name, r.Symptoms[name])
	}
	if d := r.Disk; d != nil {
		l.checkFormat(path+".disk.path", d.Path, pathFormat)
		l.checkFormat(path+".disk.owner", d.Owner, ownerFormat)
		require(l, path+".disk.sizeGb", d.SizeGB, "10")
	}
}

func (l *loader) checkSymptom(path string, s symptomSpec) {
	if s.Working && (s.Permanent || s.Remedy == remedyReset) {
		l.errorf(path+".working", "a working node is left alone; remove permanent, and the remedy reset")
	}
}

func (l *loader) checkFile(path, name string, f fileSpec) {
	l.checkFormat(path, name, pathFormat)
	l.checkFormat(path+".mode", f.Mode, modeFormat)
	l.checkFormat(path+".owner", f.Owner, ownerFormat)
	if (f.Template == "") == (f.Text == "") || f.Template != "" && !isFile(f.Template) {
		l.errorf(path, "name a file in %s, or set text", templateDir)
	}
	l.compile(path, f.source(), withSecrets)
	l.compile(path+".when", condition(f.When), withoutSecrets)
}

// checkRole checks that the parts of a complete role fit together.
func (l *loader) checkRole(path string, r *role) {
	l.checkFormat(path+".name", r.Name, roleFormat)
	checkChoice(l, path+".group", r.Group, model.GroupControlPlane, model.GroupService, model.GroupWorkers, model.GroupExtra)
	checkChoice(l, path+".workload", r.Workload, model.WorkloadPrograms, model.WorkloadContainers)
	l.checkCounts(path, r)
	renews := slices.ContainsFunc(r.Certificates, func(c certificateSpec) bool { return !c.Lasting })
	addsPart := isSharded(r) && !r.hasLeader()
	reserved := []string{nodespec.DefaultPool, nodespec.RoleWorker, model.ServiceGroup}
	for _, rule := range []struct {
		broken     bool
		key, cause string
	}{
		{r.Group == model.GroupExtra && slices.Contains(reserved, r.Name), "name", "an extra role cannot be named " + r.Name},
		{r.hasLeader() && r.Ready == nil, "ready", "a control plane or a service needs this script"},
		{r.Reload != nil && r.Restart != nil, "restart", "a role has either reload or restart"},
		{renews && r.Reload == nil && r.Restart == nil, "certificates", "add reload or restart, so that the services read a renewed certificate; or make it lasting"},
		{(r.Backup == nil) != (r.Restore == nil) && !addsPart, "backup", "a role has both backup and restore, or neither"},
		{r.Backup != nil && l.kind.spec.streams() && r.Unpack == nil && !addsPart, "unpack", "a kind with backups.format needs this script to read a backup"},
		{r.Unpack != nil && (r.Backup == nil || !l.kind.spec.streams()), "unpack", "this script reads a streamed backup; add backup, restore and backups.format"},
		{r.TestRestore != nil && (r.Unpack == nil || r.Disk == nil), "testRestore", "this script restores a streamed backup onto the data disk; add unpack and disk"},
		{r.BeforeTest != nil && r.TestRestore == nil, "beforeTest", "add testRestore, or remove the script"},
		{(r.Rehearse == nil) != (r.Convert == nil), "convert", "a role has both rehearse and convert, or neither"},
		{r.Convert != nil && (r.Backup == nil || r.Disk == nil), "convert", "this script changes a data disk after a backup; add disk and backup"},
		{r.canReset() && r.Disk == nil, "symptoms", "the remedy reset sets the files of a data disk aside; add disk, or choose another remedy"},
		{r.Space != nil && r.Disk == nil, "space", "this script is about a data disk; add disk, or remove the script"},
		{r.Missing != nil && r.PutBack == nil, "missing", "add putBack, which brings back what this script prints"},
		{r.PutBack != nil && r.Missing == nil, "putBack", "add missing, which says when this script must run"},
		{r.Revive != nil && !r.Votes && l.kind.spec.Defaults.Revive == nil, "revive", "this script is for the last voter of a quorum; add votes, or remove the script"},
		{r.Workloads != nil && r.Group != model.GroupControlPlane && l.kind.spec.Defaults.Workloads == nil, "workloads", "only the control plane lists workloads"},
		{r.Revoke != nil && r.Invite == nil, "revoke", "there is no invite that it could revoke"},
		{r.Group == model.GroupService && r.Backup != nil && l.kind.spec.Defaults.Backup == nil, "backup", "only the control plane takes backups"},
		{!r.hasLeader() && r.Votes && !l.kind.spec.Defaults.Votes, "votes", "only a control plane or a service can vote"},
		{r.hasLeader() && r.StopFirst && slices.Contains(r.Counts, 1) && !r.canStartOver(1), "stopFirst", "replacing the only node would lose its data; add disk or stateless, or remove 1 from counts"},
	} {
		if rule.broken {
			l.errorf(path+"."+rule.key, "%s", rule.cause)
		}
	}
	checkShards(l, path, r)
	l.checkDuplicates(path, r)
}

func (l *loader) checkCounts(path string, r *role) {
	least, most := 0, model.MaxWorkers
	if r.hasLeader() {
		least, most = 1, maxGroupSize
	}
	for _, n := range r.Counts {
		l.checkRange(path+".counts", n, least, most)
		if r.Votes && r.hasLeader() && n%2 == 0 {
			l.errorf(path+".counts", "%d voters tolerate no more failures than %d; use odd numbers", n, n-1)
		}
	}
	if len(r.Counts) > 0 {
		checkChoice(l, path+".count", *r.Count, r.Counts...)
	} else {
		l.checkRange(path+".count", *r.Count, least, most)
	}
}

// checkDuplicates refuses a role that would write a file twice, or start a service twice.
func (l *loader) checkDuplicates(path string, r *role) {
	names := slices.Collect(maps.Keys(r.Files))
	for _, c := range r.Certificates {
		names = append(names, c.Dir+"/"+caFile, c.Dir+"/"+certificateFile, c.Dir+"/"+keyFile)
	}
	for _, s := range r.Services {
		names = append(names, unitName(s.Unit))
	}
	slices.Sort(names)
	for i := 1; i < len(names); i++ {
		if names[i] == names[i-1] {
			l.errorf(path, "the role has %s twice", names[i])
		}
	}
}

// checkGroups checks the roles as a whole.
func (l *loader) checkGroups() {
	k := l.kind
	if k.control() == nil || len(k.spec.Roles) > maxRoles {
		l.errorf("roles", "must have 1 to %d roles, one of them with the group %s", maxRoles, model.GroupControlPlane)
		return
	}
	for i := range k.spec.Roles {
		path, r := fmt.Sprint("roles.", i), &k.spec.Roles[i]
		warden := k.control()
		if r.hasLeader() {
			warden = r
		}
		switch {
		case k.role(r.Name) != r:
			l.errorf(path+".name", "another role has the name %s", r.Name)
		case r.Group != model.GroupExtra && k.roleIn(r.Group) != r:
			l.errorf(path+".group", "role %s is already in the group %s; use %s for further roles", k.roleIn(r.Group).Name, r.Group, model.GroupExtra)
		case warden.Survey == nil && r.surveyPort() == 0:
			l.errorf(path+".ports", "Pleiad cannot tell whether a node is down; list a TCP port first, or give role %s a survey", warden.Name)
		}
	}
}
