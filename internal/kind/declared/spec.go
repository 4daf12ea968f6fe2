package declared

import (
	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// spec is the content of kind.yaml. docs/reference/kind-yaml.md explains the keys.
type spec struct {
	Format      *int                   `yaml:"format"`
	Type        model.ClusterType      `yaml:"type"`
	Title       string                 `yaml:"title" input:"text ..255"`
	Description string                 `yaml:"description" input:"text ..1024"`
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

	// parameters are those of ParametersFile.
	parameters []model.ClusterParameter
}

func init() { yamlfile.Register[spec](specFile) }

type endpointSpec struct {
	Scheme     string              `yaml:"scheme" input:"word ..63"`
	Port       int                 `yaml:"port" input:"count 1..65535"`
	Check      *script             `yaml:"check"`
	Quorum     *script             `yaml:"quorum"`
	ReadPort   int                 `yaml:"readPort" input:"count 0..65535"`
	OtherPorts []model.ClusterPort `yaml:"otherPorts"`
}

type secretSpec struct {
	Type       string `yaml:"type" input:"keyword password|uuid|key|signing-key|ca" short:"true"`
	CommonName string `yaml:"commonName" input:"text ..255"`
	// Rotation is empty unless the kind's files and scripts can work with two generations of the secret.
	Rotation    string `yaml:"rotation" input:"keyword quiet|announced"`
	Description string `yaml:"description" input:"text ..255"`
}

type egressSpec struct {
	Runtime  string   `yaml:"runtime"`
	Services []string `yaml:"services"`
	Ready    *script  `yaml:"ready"`
	// AuthFile is where nodes that run containers get the passwords of registries.
	AuthFile string `yaml:"authFile"`
}

type overlaySpec struct {
	Range string `yaml:"range"`
	Port  int    `yaml:"port" input:"count 1..65535"`
}

type conditionSpec struct {
	Type    string `yaml:"type"`
	Waiting string `yaml:"waiting" input:"text ..1024"`
	// Sound makes the script review decide the condition. It is the message while that has no finding.
	Sound string `yaml:"sound" input:"text ..1024"`
	Cases []struct {
		When    string `yaml:"when" input:"text"`
		Status  string `yaml:"status" input:"keyword True|False"`
		Reason  string `yaml:"reason"`
		Message string `yaml:"message" input:"text ..1024"`
	} `yaml:"cases"`
}

type words struct {
	Cluster string `yaml:"cluster" input:"text ..255"`
	Force   string `yaml:"force" input:"text ..255"`
	Server  string `yaml:"server" input:"text ..255"`
}

type accessSpec struct {
	Credential  string              `yaml:"credential" input:"keyword certificate|token"`
	Issuer      string              `yaml:"issuer"`
	Name        string              `yaml:"name" input:"text ..1024"`
	Lifetime    string              `yaml:"lifetime" input:"duration 1m..24h"`
	MinimumRole model.Role          `yaml:"minimumRole" input:"keyword viewer|contributor|owner"`
	Refusal     string              `yaml:"refusal" input:"text ..1024"`
	Env         map[string]string   `yaml:"env" input:"text"`
	Files       map[string]string   `yaml:"files" input:"text"`
	Login       *loginSpec          `yaml:"login"`
	LoginRoles  []model.LoginRole   `yaml:"loginRoles"`
	LoginPath   string              `yaml:"loginPath" input:"text ..255"`
	LoginAdvice string              `yaml:"loginAdvice" input:"text ..1024"`
	Client      model.ClusterClient `yaml:"client"`
	Example     string              `yaml:"example" input:"text ..1024"`

	LoginEnvironment bool `yaml:"loginEnvironment"`
}

type loginSpec struct {
	Path     string `yaml:"path" input:"text ..1024"`
	Body     string `yaml:"body" input:"text"`
	Field    string `yaml:"field"`
	Variable string `yaml:"variable"`
}

type role struct {
	Name         string                 `yaml:"name"`
	Description  string                 `yaml:"description" input:"text ..1024"`
	Untested     string                 `yaml:"untested" input:"text ..1024"`
	Group        model.RoleGroup        `yaml:"group" input:"keyword controlPlane|service|workers|extra"`
	Counts       []int                  `yaml:"counts"`
	Count        *int                   `yaml:"count"`
	Votes        bool                   `yaml:"votes"`
	Together     bool                   `yaml:"together"`
	StopFirst    bool                   `yaml:"stopFirst"`
	Stateless    bool                   `yaml:"stateless"`
	Disk         *diskSpec              `yaml:"disk"`
	Flavor       *flavorSpec            `yaml:"flavor"`
	Workload     model.Workload         `yaml:"workload" input:"keyword programs|containers"`
	Ports        []string               `yaml:"ports"`
	Certificates []certificateSpec      `yaml:"certificates"`
	Files        map[string]fileSpec    `yaml:"files"`
	Services     []serviceSpec          `yaml:"services"`
	Logs         []string               `yaml:"logs" input:"text ..255"`
	Symptoms     map[string]symptomSpec `yaml:"symptoms"`
	hooks

	// kind has the role. Nodes of one cluster may follow different ones during an upgrade.
	kind *Kind
}

// hooks are the scripts of a role. Each may be nil.
type hooks struct {
	// A node runs these.
	Prepare    *script `yaml:"prepare"`
	Found      *script `yaml:"found"`
	Join       *script `yaml:"join"`
	Ready      *script `yaml:"ready"`
	Reload     *script `yaml:"reload"`
	Restart    *script `yaml:"restart"`
	Rekey      *script `yaml:"rekey"`
	Apply      *script `yaml:"apply"`
	Check      *script `yaml:"check"`
	Duty       *script `yaml:"duty"`
	Metrics    *script `yaml:"metrics"`
	Rejoin     *script `yaml:"rejoin"`
	Reset      *script `yaml:"reset"`
	Space      *script `yaml:"space"`
	Missing    *script `yaml:"missing"`
	PutBack    *script `yaml:"putBack"`
	Shed       *script `yaml:"shed"`
	Leave      *script `yaml:"leave"`
	Revive     *script `yaml:"revive"`
	MayRestart *script `yaml:"mayRestart"`

	// The leader of the role's group runs these.
	Configure *script `yaml:"configure"`
	Invite    *script `yaml:"invite"`
	Revoke    *script `yaml:"revoke"`
	Complete  *script `yaml:"complete"`
	Survey    *script `yaml:"survey"`
	Review    *script `yaml:"review"`
	Fewest    *script `yaml:"fewest"`
	Workloads *script `yaml:"workloads"`
	Backup    *script `yaml:"backup"`
	Unpack    *script `yaml:"unpack"`
	Restore   *script `yaml:"restore"`

	// The primary runs this to load data from elsewhere.
	Import *script `yaml:"import"`

	// One node of the control plane runs these to test a backup.
	BeforeTest  *script `yaml:"beforeTest"`
	TestRestore *script `yaml:"testRestore"`

	// The leader of the control plane runs these to bring the data of an earlier version to that of the image.
	Rehearse *script `yaml:"rehearse"`
	Convert  *script `yaml:"convert"`

	// A leader runs these to remove a node of the role.
	Drain  *script `yaml:"drain"`
	Demote *script `yaml:"demote"`
	Forget *script `yaml:"forget"`
	Return *script `yaml:"return"`

	// A leader runs these to give a node's successor what users have set on the node.
	Bequeath *script `yaml:"bequeath"`
	Inherit  *script `yaml:"inherit"`
}

type diskSpec struct {
	Path   string `yaml:"path" input:"path"`
	SizeGB int    `yaml:"sizeGb" input:"gigabytes 1..65536"`
	Owner  string `yaml:"owner"`
	// Sharded is set if each node has a share of the data, so that no other disk is a copy of its own.
	Sharded bool `yaml:"sharded"`
}

type flavorSpec struct {
	CPUs     int `yaml:"cpus" input:"count 1..1024"`
	MemoryGB int `yaml:"memoryGb" input:"gigabytes 1..65536"`
	// MinimumMemoryMB is the least that any flavor of the role must have.
	MinimumMemoryMB int `yaml:"minimumMemoryMb" input:"count 0..1048576"`
}

type certificateSpec struct {
	Dir     string   `yaml:"dir" input:"path"`
	Owner   string   `yaml:"owner"`
	Issuer  string   `yaml:"issuer"`
	Names   []string `yaml:"names"`
	Lasting bool     `yaml:"lasting"`
}

type fileSpec struct {
	Template string `yaml:"template" input:"path" short:"true"`
	Text     string `yaml:"text" input:"text"`
	Owner    string `yaml:"owner"`
	Mode     string `yaml:"mode"`
	When     string `yaml:"when" input:"text"`
	Once     bool   `yaml:"once"`
}

type serviceSpec struct {
	Unit  string `yaml:"unit" short:"true"`
	Title string `yaml:"title" input:"text ..255"`
	When  string `yaml:"when" input:"text"`
	Early bool   `yaml:"early"`
}

type symptomSpec struct {
	Cause     string `yaml:"cause" input:"text ..1024"`
	Advice    string `yaml:"advice" input:"text ..1024"`
	Permanent bool   `yaml:"permanent"`
	Working   bool   `yaml:"working"`
	Degraded  bool   `yaml:"degraded"`
	Remedy    string `yaml:"remedy" input:"keyword restart|rejoin|reset|none"`
}

// Values of symptomSpec.Remedy.
const (
	remedyNone    = "none"
	remedyRestart = "restart"
	remedyRejoin  = "rejoin"
	remedyReset   = "reset"
)
