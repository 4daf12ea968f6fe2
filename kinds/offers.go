package kinds

import (
	"io/fs"
	"path"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/model"
)

// Offers says how to get each kind that ships with Pleiad.
var Offers = sync.OnceValue(func() []model.ShippedKind {
	offers := []model.ShippedKind{{
		Type: model.Kubernetes, Title: "Kubernetes", Commands: commands("kubernetes", ""),
		Needs: []string{"The build needs Go and a C compiler. A release has this image ready for the upload."},
	}}
	files, _ := fs.Glob(Shipped, "*/"+specFile) // the pattern is valid
	for _, file := range files {
		offers = append(offers, offerOf(path.Dir(file)))
	}
	return offers
})

func offerOf(name string) model.ShippedKind {
	var folder struct {
		Title   string
		Sources []struct {
			Name, URL, File, Hint string
			Optional              bool
		}
	}
	for _, file := range []string{specFile, "recipe.yaml"} {
		data, _ := Shipped.ReadFile(path.Join(name, file))
		_ = yaml.Unmarshal(data, &folder) // the tests load the same files
	}
	offer, flags := model.ShippedKind{Type: model.ClusterTypeOf(name), Title: folder.Title}, ""
	for _, s := range folder.Sources {
		if s.URL+s.File == "" && !s.Optional {
			flags += " --source " + s.Name + "=FILE"
			offer.Needs = append(offer.Needs, "You must supply "+s.Name+". "+s.Hint)
		}
	}
	offer.Commands = commands(name, flags)
	return offer
}

func commands(name, flags string) []string {
	return []string{"sudo pleiad image build " + name + flags + " --file " + name + ".tar", "pleiad image create " + name + ".tar"}
}
