package kind

import (
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Catalog finds the kind of a node image: the one that the image carries, or else the server's own.
type Catalog struct {
	BuiltIn Registry
	// Library is nil if images cannot carry kinds.
	Library Library
}

// TypeOf returns the type of the clusters that an image is for.
func TypeOf(image *model.NodeImage) model.ClusterType {
	return model.ClusterType(strings.ToUpper(image.ClusterType))
}

// Of returns the kind of an image. The error is InvalidImageState.
func (c Catalog) Of(image *model.NodeImage) (Kind, error) {
	if len(image.Definition) == 0 {
		if k := c.BuiltIn[TypeOf(image)]; k != nil {
			return k, nil
		}
		return nil, model.Errorf(model.CodeInvalidImageState, "neither the image nor the server has the kind of cluster type %s", model.Clip(image.ClusterType)).
			WithAction("build the image from the kind's folder with 'pleiad image build KIND'")
	}
	k, err := c.load(image)
	if err != nil {
		return nil, model.Errorf(model.CodeInvalidImageState, "cannot use the kind that the image carries: %v", err).
			WithAction("correct the kind's folder until 'pleiad kind check DIRECTORY' accepts it, and build the image again")
	}
	return k, nil
}

func (c Catalog) load(image *model.NodeImage) (Kind, error) {
	if c.Library == nil {
		return nil, errors.New("this server supports only its own kinds")
	}
	size := 0
	for name, content := range image.Definition {
		size += len(name) + len(content)
	}
	if size > model.MaxDefinitionSize {
		return nil, fmt.Errorf("its files have %d bytes, limit is %d", size, model.MaxDefinitionSize)
	}
	k, err := c.Library.Of(image)
	if err != nil {
		return nil, err
	}
	if string(k.Type()) != image.ClusterType {
		return nil, fmt.Errorf("it has the type %s, but the image is for %q", k.Type(), model.Clip(image.ClusterType))
	}
	// A built-in kind that the library could have made is only the fallback for older images.
	if own := c.BuiltIn[k.Type()]; own != nil && reflect.TypeOf(own) != reflect.TypeOf(k) {
		return nil, fmt.Errorf("the type %s is part of the server, and no image can replace it", k.Type())
	}
	return k, nil
}
