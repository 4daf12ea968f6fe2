package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

const (
	watchSeconds = 600
	minBackoff   = 200 * time.Millisecond
	maxBackoff   = 5 * time.Second
)

// source is an API server. Its mirrors signal their changes on one channel.
type source struct {
	client  *http.Client
	url     string
	changed chan struct{}
}

// mirror keeps a copy of all objects of a resource.
type mirror[T interface{ meta() metadata }] struct {
	source
	path    string
	version string // only run uses it

	mu      sync.Mutex
	objects map[string]T
}

// items returns the objects in a stable order, or nil if they have not been listed yet.
func (m *mirror[T]) items() []T {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.objects == nil {
		return nil
	}
	all := make([]T, 0, len(m.objects))
	for _, key := range slices.Sorted(maps.Keys(m.objects)) {
		all = append(all, m.objects[key])
	}
	return all
}

// run lists and watches until ctx ends. After any error it starts with a new list.
func (m *mirror[T]) run(ctx context.Context) {
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		err := m.get(ctx, "", m.readList)
		for err == nil {
			query := fmt.Sprintf("?watch=true&allowWatchBookmarks=true&timeoutSeconds=%d&resourceVersion=%s", watchSeconds, url.QueryEscape(m.version))
			if err = m.get(ctx, query, m.readEvents); err == nil {
				backoff = minBackoff
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(backoff/2 + rand.N(backoff/2)):
			log.Printf("listing %s again after an error: %v", m.path, err)
		}
	}
}

func (m *mirror[T]) get(ctx context.Context, query string, read func(*json.Decoder) error) error {
	ctx, cancel := context.WithTimeout(ctx, watchSeconds*time.Second+time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, m.url+m.path+query, nil)
	if err != nil {
		return err
	}
	response, err := m.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return read(json.NewDecoder(response.Body))
}

func (m *mirror[T]) readList(d *json.Decoder) error {
	var list struct {
		Metadata metadata
		Items    []T
	}
	if err := d.Decode(&list); err != nil {
		return err
	}
	m.version = list.Metadata.ResourceVersion
	m.update(func() {
		m.objects = map[string]T{}
		for _, o := range list.Items {
			m.objects[o.meta().key()] = o
		}
	})
	return nil
}

func (m *mirror[T]) readEvents(d *json.Decoder) error {
	for {
		var event struct {
			Type   string
			Object T
		}
		switch err := d.Decode(&event); {
		case err == io.EOF:
			return nil
		case event.Type == "ERROR":
			return errors.New("the watch has expired")
		case err != nil:
			return err
		}
		meta := event.Object.meta()
		m.version = meta.ResourceVersion
		switch event.Type {
		case "ADDED", "MODIFIED":
			m.update(func() { m.objects[meta.key()] = event.Object })
		case "DELETED":
			m.update(func() { delete(m.objects, meta.key()) })
		}
	}
}

func (m *mirror[T]) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
	select {
	case m.changed <- struct{}{}:
	default:
	}
}
