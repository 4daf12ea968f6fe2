package declared

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

var (
	actionFormat = newFormat(`[a-z][a-z0-9-]{0,39}`, "up to 40 lower-case letters, digits and hyphens")
	dutyFormat   = newFormat(`([a-z][a-z0-9-]{0,19})?`, "up to 20 lower-case letters, digits and hyphens")
)

// checkOperation checks and compiles what a kind offers for running clusters. The roles must be complete.
func checkOperation(l *loader) {
	s := &l.kind.spec
	for i, setting := range s.Settings {
		checkChange(l, fmt.Sprint("settings.", i, ".change"), setting)
	}
	for i, r := range s.Refusals {
		path := fmt.Sprint("refusals.", i)
		if s.settable().Setting(r.Setting) == nil {
			l.errorf(path+".setting", "must name a setting (was %q)", model.Clip(r.Setting))
		}
		if r.When == "" || r.Message == "" {
			l.errorf(path, "set both when and message")
		}
		l.compile(path+".when", condition(r.When), withoutSecrets)
		l.compile(path+".message", r.Message, withoutSecrets)
	}
	for i, r := range s.Access.LoginRoles {
		l.checkFormat(fmt.Sprint("access.loginRoles.", i, ".name"), r.Name, roleFormat)
	}
	if len(s.Access.LoginRoles) > 0 && s.firstRole((*role).rereads) == nil {
		l.errorf("access.loginRoles", "add reload or restart, so that the services read the files with the logins")
	}
	for i, a := range s.Actions {
		checkAction(l, fmt.Sprint("actions.", i), a, s.Actions[:i])
	}
	s.Actions = slices.Concat(s.Actions, resetActions(s), importActions(s))
}

func checkChange(l *loader, path string, setting model.ClusterSetting) {
	if !setting.Changeable() {
		return
	}
	used := regexp.MustCompile(`\.Settings\.` + regexp.QuoteMeta(setting.Name) + `\b`)
	for _, r := range l.kind.spec.Roles {
		if i := slices.IndexFunc(r.Services, func(s serviceSpec) bool { return used.MatchString(s.When) }); i >= 0 {
			l.errorf(path, "must be fixed, because the setting decides whether %s runs", r.Services[i].Unit)
		}
	}
}

func checkAction(l *loader, path string, a actionSpec, earlier []actionSpec) {
	s := &l.kind.spec
	l.checkFormat(path+".name", a.Name, actionFormat)
	l.checkFormat(path+".duty", a.Duty, dutyFormat)
	l.checkFormat(path+".becomes", a.Becomes, dutyFormat)
	l.checkScript(path+".script", "action", a.Script)
	for _, name := range a.Roles {
		if l.kind.role(name).Group == "" {
			l.errorf(path+".roles", "the kind has no role %q", model.Clip(name))
		}
	}
	switch namesake := func(o actionSpec) bool { return o.Name == a.Name }; {
	case a.Script == nil || a.Description == "":
		l.errorf(path, "set both script and description")
	case slices.ContainsFunc(slices.Concat(earlier, resetActions(s)), namesake):
		l.errorf(path+".name", "another action has the name %s", a.Name)
	case a.Duty+a.Becomes != "" && s.firstRole(func(r *role) bool { return r.Duty != nil }) == nil:
		l.errorf(path, "no node has a duty; give a role the script duty")
	}
}
