package installer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// Media types with which the API server omits everything but the metadata.
const (
	acceptMetadata     = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
	acceptMetadataList = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
)

// listPatience leaves Status time to finish before the agent stops it.
const listPatience = 10 * time.Second

// survey reads many objects with few requests: one list of the marked objects of each type. It
// does not notice later changes.
type survey struct {
	api    *API
	listed map[ref]bool // types, as refs without names
	marked map[ref]*live
}

func newSurvey(api *API) *survey {
	return &survey{api: api, listed: map[ref]bool{}, marked: map[ref]*live{}}
}

// find returns an object, or nil if it does not exist.
func (s *survey) find(ctx context.Context, r ref) (*live, error) {
	if t := (ref{APIVersion: r.APIVersion, Kind: r.Kind}); !s.listed[t] {
		items, err := s.api.list(ctx, t, ownerLabel)
		if err != nil {
			return nil, err
		}
		s.listed[t] = true
		for _, l := range items {
			s.marked[ref{r.APIVersion, r.Kind, l.Metadata.Namespace, l.Metadata.Name}] = l
		}
	}
	if l := s.marked[r]; l != nil {
		return l, nil
	}
	return s.api.find(ctx, r)
}

// find returns an object, or nil if it does not exist.
func (a *API) find(ctx context.Context, r ref) (*live, error) {
	var l live
	target, err := a.objectPath(ctx, r)
	if err == nil {
		err = a.send(ctx, http.MethodGet, target, accept(r, acceptMetadata), nil, &l)
	}
	switch {
	case isNotFound(err) || errors.Is(err, errScope):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", r, err)
	}
	return &l, nil
}

// list returns the objects of a type in all namespaces. It returns none if the type does not exist.
func (a *API) list(ctx context.Context, t ref, labelSelector string) ([]*live, error) {
	var list struct{ Items []*live }
	res, err := a.resource(ctx, t.prefix(), t.Kind)
	if err == nil {
		target := t.prefix() + "/" + res.Name + "?labelSelector=" + labelSelector
		// The API server refuses lists while it fills its cache for a type that is new or has changed.
		busy := func(err error) bool { return hasCode(err, http.StatusTooManyRequests) }
		err = retry(ctx, listPatience, busy, func() error {
			return a.send(ctx, http.MethodGet, target, accept(t, acceptMetadataList), nil, &list)
		})
	}
	if err != nil && !isNotFound(err) {
		return nil, fmt.Errorf("list the objects of kind %s: %w", t.Kind, err)
	}
	return list.Items, nil
}

func accept(r ref, metadataOnly string) string {
	if r.hasReplicas() {
		return acceptJSON
	}
	return metadataOnly
}
