package declared

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

const specFile = "kind.yaml"

// loader builds a Kind, and collects all that is wrong with its definition.
type loader struct {
	files  map[string]string
	origin origin
	kind   *Kind
	root   *template.Template
	errs   []error
}

// Load returns the kind that a definition describes. The definition has the contents of its files
// by path. The error has a line FILE:LINE: CAUSE for each problem.
func Load(definition map[string]string) (*Kind, error) { return load(definition, fromAuthor) }

func load(definition map[string]string, from origin) (*Kind, error) {
	if err := checkSize(definition); err != nil {
		return nil, err
	}
	k := &Kind{files: definition, templates: map[string]*template.Template{}}
	k.restorer = restorer{k}
	var err error
	if k.source, err = k.spec.decode(definition[specFile]); err != nil {
		return nil, err
	}
	k.spec.complete()
	k.variables = listVariables(&k.spec)
	l := &loader{files: definition, origin: from, kind: k, root: template.New("").Funcs(functions).Option("missingkey=error")}
	from.apply(l)
	loadParameters(l)
	k.changeable = k.spec.changeable()
	l.parseTemplates()
	l.checkKind()
	l.checkParts("defaults", &k.spec.Defaults)
	for i := range k.spec.Roles {
		path, r := fmt.Sprint("roles.", i), &k.spec.Roles[i]
		l.checkParts(path, r)
		r.inherit(k.spec.Defaults)
		r.kind = k
		l.checkRole(path, r)
	}
	l.checkGroups()
	checkOperation(l)
	if len(l.errs) == 0 {
		l.tryTemplates()
	}
	if len(l.errs) > 0 {
		return nil, errors.Join(l.errs...)
	}
	return k, nil
}

func checkSize(definition map[string]string) error {
	size := 0
	for name, content := range definition {
		size += len(name) + len(content)
	}
	if size > model.MaxDefinitionSize {
		return fmt.Errorf("%s:1: the file, its scripts and its templates have %d bytes, and the limit is %d; move large files to files/", specFile, size, model.MaxDefinitionSize)
	}
	return nil
}

// complete fills in the defaults outside the roles.
func (s *spec) complete() {
	s.Title = cmp.Or(s.Title, string(s.Type))
	s.Words.Cluster, s.Words.Force = cmp.Or(s.Words.Cluster, "the cluster"), cmp.Or(s.Words.Force, "does not wait for the drain")
	if s.Secrets == nil {
		s.Secrets = map[string]secretSpec{}
	}
	if _, declared := s.Secrets[secretCA]; !declared {
		s.Secrets[secretCA] = secretSpec{Type: secretCA, CommonName: strings.ToLower(string(s.Type))}
	}
	for i := range s.Settings {
		setting := &s.Settings[i]
		setting.Type, setting.Change = cmp.Or(setting.Type, "string"), cmp.Or(setting.Change, model.ChangeFixed)
		if _, err := parseSetting(*setting, setting.Default); err != nil {
			setting.Default = addon.Normalize(*setting, setting.Default)
		}
		if setting.Type == "boolean" {
			setting.Default = cmp.Or(setting.Default, "false")
		}
	}
	a := &s.Access
	a.Credential, a.Issuer, a.Name = cmp.Or(a.Credential, credentialCertificate), cmp.Or(a.Issuer, secretCA), cmp.Or(a.Name, "{{.User.Name}}")
	a.Lifetime, a.MinimumRole = cmp.Or(a.Lifetime, "1h"), cmp.Or(a.MinimumRole, model.RoleContributor)
}

func (l *loader) parseTemplates() {
	for _, name := range slices.Sorted(maps.Keys(l.files)) {
		if !strings.HasPrefix(name, templateDir) {
			continue
		}
		t, err := l.root.New(name).Parse(l.files[name])
		if err != nil {
			l.add(l.kind.explain(err))
		}
		l.kind.templates[name] = t
	}
}

// tryTemplates renders each template for a made-up cluster, because parsing does not find
// misspelled fields.
func (l *loader) tryTemplates() {
	k := l.kind
	sample := k.newScope(&kind.View{Cluster: &model.Cluster{}, Subnet: &model.Subnet{DNS: []string{"192.0.2.1"}}}, nil)
	sample.Nodes, sample.Invitation = map[string]nodesFacts{}, slices.Repeat([]string{"word"}, 16)
	for _, r := range k.spec.Roles {
		sample.Nodes[r.Name] = slices.Repeat(nodesFacts{{Role: r.Name}}, 3)
	}
	sample.Members, sample.Roster = sample.Nodes, sample.Nodes[k.control().Name]
	sample.logins = []loginFacts{{}}
	for _, u := range k.uses {
		for _, r := range k.spec.Roles {
			in := sample
			in.Node, in.Subject = sample.Nodes[r.Name][0], sample.Nodes[r.Name][0]
			if u.secrets {
				in.revealed = new(bool)
			}
			if _, err := k.execute(u.source, in); err != nil {
				l.add(err)
			}
		}
	}
}

// add notes a problem. A file that is used twice has each problem once.
func (l *loader) add(err error) {
	if !slices.ContainsFunc(l.errs, func(known error) bool { return known.Error() == err.Error() }) {
		l.errs = append(l.errs, err)
	}
}

// errorf notes a problem at a path in kind.yaml, unless the value there has already broken its rule.
func (l *loader) errorf(path, format string, args ...any) {
	noted := func(o yamlfile.Objection) bool { return o.Path == path && l.origin.refuses(o) }
	if !slices.ContainsFunc(l.kind.source.Objections, noted) {
		l.add(l.kind.source.Errorf(path, format, args...))
	}
}
