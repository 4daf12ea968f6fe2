package declared

import (
	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// spec is the content of kind.yaml. docs/reference/kind-yaml.md explains the keys.
type spec struct {
	Format      *int                   `yaml:"format"`
	Type        model.ClusterType      `yaml:"type"`
	Title       string                 `yaml:"title"`
	Description string                 `yaml:"description"`
	Endpoint    endpointSpec           `yaml:"endpoint"`
	Settings    []model.ClusterSetting `yaml:"settings"`
	Refusals    []refusalSpec          `yaml:"refusals"`
	Actions     []actionSpec           `yaml:"actions"`
	Secrets     map[string]secretSpec  `yaml:"secrets"`
	Defaults    role                   `yaml:"defaults"`
	Roles       []role                 `yaml:"roles"`
	Access      accessSpec             `yaml:"access"`
	Egress      egressSpec             `yaml:"egress"`
	Overlay     *overlaySpec           `yaml:"overlay"`
	Converged   bool                   `yaml:"converged"`
	Conditions  []conditionSpec        `yaml:"conditions"`
	Backups     kind.BackupMethod      `yaml:"backups"`
	Versions    versionsSpec           `yaml:"versions"`
	Words       words                  `yaml:"words"`
}

type endpointSpec struct {
	Scheme   string  `yaml:"scheme"`
	Port     int     `yaml:"port"`
	Check    *script `yaml:"check"`
	Quorum   *script `yaml:"quorum"`
	ReadPort int     `yaml:"readPort"`
}

type secretSpec struct {
	Type       string `yaml:"type"`
	CommonName string `yaml:"commonName"`
}

// UnmarshalYAML reads the short form.
func (s *secretSpec) UnmarshalYAML(n *yaml.Node) error { return n.Decode(&s.Type) }

type egressSpec struct {
	Runtime  string   `yaml:"runtime"`
	Services []string `yaml:"services"`
	Ready    *script  `yaml:"ready"`
}

type overlaySpec struct {
	Range string `yaml:"range"`
	Port  int    `yaml:"port"`
}

type conditionSpec struct {
	Type    string `yaml:"type"`
	Waiting string `yaml:"waiting"`
	Cases   []struct {
		When    string `yaml:"when"`
		Status  string `yaml:"status"`
		Reason  string `yaml:"reason"`
		Message string `yaml:"message"`
	} `yaml:"cases"`
}

type words struct {
	Cluster string `yaml:"cluster"`
	Force   string `yaml:"force"`
	Server  string `yaml:"server"`
}

type accessSpec struct {
	Credential  string            `yaml:"credential"`
	Issuer      string            `yaml:"issuer"`
	Name        string            `yaml:"name"`
	Lifetime    string            `yaml:"lifetime"`
	MinimumRole model.Role        `yaml:"minimumRole"`
	Refusal     string            `yaml:"refusal"`
	Env         map[string]string `yaml:"env"`
	Files       map[string]string `yaml:"files"`
	Login       *loginSpec        `yaml:"login"`
	LoginRoles  []model.LoginRole `yaml:"loginRoles"`
	Example     string            `yaml:"example"`
}

type loginSpec struct {
	Path     string `yaml:"path"`
	Body     string `yaml:"body"`
	Field    string `yaml:"field"`
	Variable string `yaml:"variable"`
}

type role struct {
	Name         string                 `yaml:"name"`
	Description  string                 `yaml:"description"`
	Untested     string                 `yaml:"untested"`
	Group        model.RoleGroup        `yaml:"group"`
	Counts       []int                  `yaml:"counts"`
	Count        *int                   `yaml:"count"`
	Votes        bool                   `yaml:"votes"`
	Together     bool                   `yaml:"together"`
	StopFirst    bool                   `yaml:"stopFirst"`
	Stateless    bool                   `yaml:"stateless"`
	Disk         *diskSpec              `yaml:"disk"`
	Flavor       *flavorSpec            `yaml:"flavor"`
	Workload     model.Workload         `yaml:"workload"`
	Ports        []string               `yaml:"ports"`
	Certificates []certificateSpec      `yaml:"certificates"`
	Files        map[string]fileSpec    `yaml:"files"`
	Services     []serviceSpec          `yaml:"services"`
	Logs         []string               `yaml:"logs"`
	Symptoms     map[string]symptomSpec `yaml:"symptoms"`
	hooks

	// kind has the role. Nodes of one cluster may follow different ones during an upgrade.
	kind *Kind
}

// hooks are the scripts of a role. Each may be nil.
type hooks struct {
	// A node runs these.
	Prepare *script `yaml:"prepare"`
	Found   *script `yaml:"found"`
	Join    *script `yaml:"join"`
	Ready   *script `yaml:"ready"`
	Reload  *script `yaml:"reload"`
	Restart *script `yaml:"restart"`
	Apply   *script `yaml:"apply"`
	Check   *script `yaml:"check"`
	Duty    *script `yaml:"duty"`
	Metrics *script `yaml:"metrics"`
	Rejoin  *script `yaml:"rejoin"`
	Reset   *script `yaml:"reset"`
	Space   *script `yaml:"space"`
	Leave   *script `yaml:"leave"`

	// The leader of the role's group runs these.
	Configure *script `yaml:"configure"`
	Invite    *script `yaml:"invite"`
	Revoke    *script `yaml:"revoke"`
	Complete  *script `yaml:"complete"`
	Survey    *script `yaml:"survey"`
	Backup    *script `yaml:"backup"`
	Unpack    *script `yaml:"unpack"`
	Restore   *script `yaml:"restore"`

	// A leader runs these to remove a node of the role.
	Drain  *script `yaml:"drain"`
	Demote *script `yaml:"demote"`
	Forget *script `yaml:"forget"`
	Return *script `yaml:"return"`
}

type diskSpec struct {
	Path   string `yaml:"path"`
	SizeGB int    `yaml:"sizeGb"`
	Owner  string `yaml:"owner"`
}

type flavorSpec struct {
	CPUs     int `yaml:"cpus"`
	MemoryGB int `yaml:"memoryGb"`
}

type certificateSpec struct {
	Dir     string   `yaml:"dir"`
	Owner   string   `yaml:"owner"`
	Issuer  string   `yaml:"issuer"`
	Names   []string `yaml:"names"`
	Lasting bool     `yaml:"lasting"`
}

type fileSpec struct {
	Template string `yaml:"template"`
	Text     string `yaml:"text"`
	Owner    string `yaml:"owner"`
	Mode     string `yaml:"mode"`
	When     string `yaml:"when"`
	Once     bool   `yaml:"once"`
}

// UnmarshalYAML reads the short form.
func (f *fileSpec) UnmarshalYAML(n *yaml.Node) error { return n.Decode(&f.Template) }

type serviceSpec struct {
	Unit  string `yaml:"unit"`
	Title string `yaml:"title"`
	When  string `yaml:"when"`
	Early bool   `yaml:"early"`
}

// UnmarshalYAML reads the short form.
func (s *serviceSpec) UnmarshalYAML(n *yaml.Node) error { return n.Decode(&s.Unit) }

type symptomSpec struct {
	Cause     string `yaml:"cause"`
	Advice    string `yaml:"advice"`
	Permanent bool   `yaml:"permanent"`
	Working   bool   `yaml:"working"`
	Degraded  bool   `yaml:"degraded"`
	Remedy    string `yaml:"remedy"`
}

// Values of symptomSpec.Remedy.
const (
	remedyNone    = "none"
	remedyRestart = "restart"
	remedyRejoin  = "rejoin"
	remedyReset   = "reset"
)
