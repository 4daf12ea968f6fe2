package kind

import "github.com/pleiad/pleiad/internal/model"

// Describer is a Kind that tells clients about its roles and settings.
type Describer interface {
	Describe() model.ClusterKind
}

// Describe returns the description of a kind. One that has none has masters, which can run
// workloads, and workers. Its users connect with certificates.
func Describe(k Kind) model.ClusterKind {
	if d, ok := k.(Describer); ok {
		return d.Describe()
	}
	return model.ClusterKind{Type: k.Type(), Title: string(k.Type()), Roles: []model.NodeRole{
		{Name: "master", Group: model.GroupControlPlane, DefaultCount: 1},
		{Name: "worker", Group: model.GroupWorkers, DefaultCount: 1},
	}, Features: []model.KindFeature{model.FeatureCertificates, model.FeatureConverged}}
}

// Connector is a Kind that can set up the client of its software.
type Connector interface {
	// Environment returns what a client needs to use a credential that was issued as Access describes.
	Environment(v View, user model.ClusterUser, c model.ClusterCredential) (model.ClientEnvironment, error)
}

// LoginConnector is a Kind whose applications may need files, such as a keytab.
type LoginConnector interface {
	// HasLoginEnvironment reports whether they do.
	HasLoginEnvironment() bool
	// LoginEnvironment returns what an application needs to use a login.
	LoginEnvironment(v View, login model.IssuedLogin) (model.ClientEnvironment, error)
}

// Library finds the kinds that node images carry.
type Library interface {
	// Of returns the kind in an image's Definition, or says what is wrong with that.
	Of(image *model.NodeImage) (Kind, error)
}
