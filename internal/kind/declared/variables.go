package declared

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// variable returns the value of one of the variables of scripts.
type variable func(scope) string

const variablePrefix = "PLEIAD_"

// listVariables returns the variables that a definition's scripts can use, by name.
func listVariables(s *spec) map[string]variable {
	all := map[string]variable{}
	set := func(name string, v variable) { all[variablePrefix+name] = v }
	set("CLUSTER", func(s scope) string { return s.Cluster.Name })
	set("CLUSTER_ID", func(s scope) string { return s.Cluster.ID })
	set("ENDPOINT", func(s scope) string { return s.Cluster.Endpoint })
	set("SUBNET", func(s scope) string { return s.Cluster.Subnet })
	set("FORCE", func(s scope) string { return strconv.FormatBool(s.Cluster.Force) })
	set("LEADER", func(s scope) string { return s.Leader.Address })
	set("BACKUP_FILE", func(scope) string { return backupFile })
	set("BACKUP_ID", func(s scope) string { return s.backup.id })
	set("BACKUP_BASE", func(s scope) string { return s.backup.base })
	set("RESTORE_ID", func(s scope) string { return s.backup.restore })
	set("RESTORE_TIME", func(s scope) string { return s.backup.time })
	set("MARK", func(s scope) string { return s.backup.mark })
	set("SCRATCH", func(s scope) string { return s.backup.scratch })
	set("SUBJECT_GONE", func(s scope) string { return strconv.FormatBool(s.Subject.Gone) })
	set("SUBJECT_REPLACED", func(s scope) string { return strconv.FormatBool(s.Subject.Replaced) })
	set("ROSTER", func(s scope) string {
		return strings.Join(s.Roster.each(func(n nodeFacts) string { return n.Name + " " + n.Address + " " + n.Role }), "\n")
	})
	for prefix, node := range map[string]func(scope) nodeFacts{
		"":         func(s scope) nodeFacts { return s.Node },
		"SUBJECT_": func(s scope) nodeFacts { return s.Subject },
	} {
		set(prefix+"NAME", func(s scope) string { return node(s).Name })
		set(prefix+"ADDRESS", func(s scope) string { return node(s).Address })
		set(prefix+"ROLE", func(s scope) string { return node(s).Role })
		set(prefix+"POOL", func(s scope) string { return node(s).Pool })
		set(prefix+"NUMBER", func(s scope) string { return strconv.Itoa(node(s).Number) })
	}
	for _, r := range s.Roles {
		name := r.Name
		set(strings.ToUpper(name)+"_NODES", func(s scope) string { return strings.Join(s.Nodes[name].Addresses(), " ") })
		set(strings.ToUpper(name)+"_MEMBERS", func(s scope) string { return strings.Join(s.Members[name].Addresses(), " ") })
		set(strings.ToUpper(name)+"_COUNT", func(s scope) string { return strconv.Itoa(len(s.Nodes[name])) })
	}
	for _, setting := range s.Settings {
		set("SETTING_"+shouted(setting.Name), func(s scope) string {
			if list, ok := s.Settings[setting.Name].([]string); ok {
				return strings.Join(list, " ")
			}
			return fmt.Sprint(s.Settings[setting.Name])
		})
	}
	return all
}

var wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])`)

// shouted turns maxMemory into MAX_MEMORY.
func shouted(name string) string {
	return strings.ToUpper(wordStart.ReplaceAllString(name, "${1}_${2}"))
}
