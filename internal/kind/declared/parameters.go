package declared

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/model"
)

// ParametersFile is the optional file of a definition with the table of its software's parameters.
const ParametersFile = "parameters.yaml"

const maxParameters = 512

var parameterFormat = newFormat(`[A-Za-z][A-Za-z0-9._-]{0,62}`, "the software's own name, such as max_connections")

// loadParameters reads and checks the table. The settings must be complete.
func loadParameters(l *loader) {
	text, exists := l.files[ParametersFile]
	if !exists {
		return
	}

	var table struct {
		Parameters []model.ClusterParameter `yaml:"parameters"`
	}
	source, err := yamlfile.Decode(ParametersFile, []byte(text), &table)
	if err != nil {
		l.add(err)
		return
	}
	if len(table.Parameters) > maxParameters {
		l.add(source.Errorf("parameters", "has %d items, and the limit is %d", len(table.Parameters), maxParameters))
	}

	s := &l.kind.spec
	for i, p := range table.Parameters {
		p.Type, p.Change = cmp.Or(p.Type, "string"), cmp.Or(p.Change, model.ChangeReload)
		if key, cause := s.faultOf(p); cause != "" {
			l.add(source.Errorf(fmt.Sprint("parameters.", i, ".", key), "%s", cause))
		}
		s.parameters = append(s.parameters, p)
	}
}

// faultOf returns what is wrong with the next parameter of the table, and at which key.
func (s *spec) faultOf(p model.ClusterParameter) (key, cause string) {
	isAliased := func(o model.ClusterSetting) bool { return o.Name == p.Setting }
	_, badPattern := regexp.Compile(p.Pattern)
	_, badDefault := p.Read(p.Default)

	switch {
	case !parameterFormat.pattern.MatchString(p.Name):
		return "name", "must be " + parameterFormat.want
	case s.settable().Setting(p.Name) != nil:
		return "name", "a setting or another parameter has the name " + p.Name
	case !p.HasValidUnit():
		return "unit", "must be a size or a duration, such as B, 8kB, ms or min"
	case badPattern != nil:
		return "pattern", badPattern.Error()
	case p.Default != "" && badDefault != nil:
		return "default", badDefault.Error()
	case p.Setting != "" && !slices.ContainsFunc(s.Settings, isAliased):
		return "setting", "must name a setting in kind.yaml"
	}
	return "", ""
}

// settable describes only what users can set.
func (s *spec) settable() model.ClusterKind {
	return model.ClusterKind{Settings: s.Settings, Parameters: s.parameters}
}

// changeable returns the settings and the parameters that a running cluster can change.
func (s *spec) changeable() (all []model.ClusterSetting) {
	all = slices.Clone(s.Settings)
	for _, p := range s.parameters {
		all = append(all, p.AsSetting())
	}
	return slices.DeleteFunc(all, func(s model.ClusterSetting) bool { return !s.Changeable() })
}

// use gives a scope the values of a cluster or a node. It leaves out a parameter whose value is no longer valid, as after an upgrade.
func (s *scope) use(values map[string]string) {
	s.Settings, s.Parameters = s.kind.spec.settingsOf(values), map[string]string{}
	for _, p := range s.kind.spec.parameters {
		if values[p.Name] == "" {
			continue
		}
		if plain, err := p.Read(values[p.Name]); err == nil {
			s.Parameters[p.Name] = plain
		}
	}
}

// ParametersWithDefaults returns the values of all parameters that no setting stands for, so that a script can reset one.
func (s scope) ParametersWithDefaults() map[string]string {
	all := map[string]string{}
	for _, p := range s.kind.spec.parameters {
		if p.Setting == "" {
			all[p.Name] = s.valueOf(p)
		}
	}
	return all
}

// Parameter returns the value of a parameter, or else its default. That of an integer is a number.
func (s scope) Parameter(name string) (any, error) {
	p := s.kind.spec.settable().Parameter(name)
	switch {
	case p == nil:
		return nil, fmt.Errorf("%s has no parameter %q", ParametersFile, name)
	case p.Type == "integer":
		return strconv.Atoi(cmp.Or(s.valueOf(*p), "0"))
	}
	return s.valueOf(*p), nil
}

func (s scope) valueOf(p model.ClusterParameter) string {
	if chosen, isChosen := s.Parameters[p.Name]; isChosen || p.Default == "" {
		return chosen
	}
	plain, _ := p.Read(p.Default) // Load has checked it
	return plain
}
