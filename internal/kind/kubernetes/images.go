package kubernetes

import (
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// images are the references of the container images in a node image.
type images struct {
	// Version is the version of Kubernetes.
	Version string
	// Repository is where kubeadm expects the control plane's images, tagged with Version.
	Repository string
	// EtcdRepository and EtcdTag are the reference of etcd's image.
	EtcdRepository, EtcdTag string

	KubeProxy, CoreDNS, Flannel string
}

// newImages reads the references from the manifest of a node image. kubeadm constructs those of the
// control plane from a repository and the version, so they must have that form.
func newImages(image *model.NodeImage) (images, error) {
	refs := image.ContainerImages
	for _, name := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler",
		"kube-proxy", "etcd", "coredns", "pause", "flannel"} {
		if refs[name] == "" {
			return images{}, model.Errorf(model.CodeInvalidImageState, "the node image has no container image %s", name).
				WithAction("rebuild the node image")
		}
	}
	repository, found := strings.CutSuffix(refs["kube-apiserver"], "/kube-apiserver:"+image.Version)
	if !found {
		return images{}, unexpectedImage("kube-apiserver", refs, "…/kube-apiserver:"+image.Version)
	}
	for _, name := range []string{"kube-controller-manager", "kube-scheduler"} {
		if want := repository + "/" + name + ":" + image.Version; refs[name] != want {
			return images{}, unexpectedImage(name, refs, want)
		}
	}
	etcd, tag, found := strings.Cut(refs["etcd"], "/etcd:")
	if !found {
		return images{}, unexpectedImage("etcd", refs, "…/etcd:TAG")
	}
	return images{
		Version:        image.Version,
		Repository:     repository,
		EtcdRepository: etcd,
		EtcdTag:        tag,
		KubeProxy:      refs["kube-proxy"],
		CoreDNS:        refs["coredns"],
		Flannel:        refs["flannel"],
	}, nil
}

func unexpectedImage(name string, refs map[string]string, want string) error {
	return model.Errorf(model.CodeInvalidImageState, "container image %s in the node image is named %q, but kubeadm needs %q",
		name, refs[name], want).WithAction("rebuild the node image")
}
