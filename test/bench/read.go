package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// pageSize is the largest page size that the API allows.
const pageSize = 100

// readResult is the result of clients repeating one request as fast as they can.
type readResult struct {
	label   string
	clients int
	took    []time.Duration // latency of each request, including decoding
	rate    float64         // total requests per second
}

// read reads VMs and lists over HTTPS. The clients share the machine with the server.
func (b *bench) read(ctx context.Context, s *server, dir, project string) ([]readResult, error) {
	clients := make([]*client.Client, readers)
	for i := range clients {
		c, err := adminClient(s.client, dir)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		if err := c.System.Available(ctx); err != nil { // connect before measuring
			return nil, err
		}
		clients[i] = c
	}
	vms, err := clients[0].VMs.List(ctx, project)
	if err != nil {
		return nil, err
	}
	for _, v := range vms {
		if v.State != types.VMStarted {
			return nil, fmt.Errorf("VM %s is %s, want STARTED", v.Name, v.State)
		}
	}
	var all []readResult
	for _, r := range []struct {
		label   string
		times   int // per client; a single client sends four times as many
		request func(c *client.Client) error
	}{
		{"reading one VM", 1000, func(c *client.Client) error {
			_, err := c.VMs.Get(ctx, vms[rand.IntN(len(vms))].ID)
			return err
		}},
		{"a page of 100 VMs", 100, func(c *client.Client) error {
			return readPage[types.VM](ctx, c, "/v1/projects/"+project+"/vms")
		}},
		{"a page of 100 clusters", 100, func(c *client.Client) error {
			return readPage[types.Cluster](ctx, c, "/v1/projects/"+project+"/clusters")
		}},
	} {
		for _, n := range []int{1, readers} {
			times := r.times
			if n == 1 {
				times *= 4
			}
			got, err := timeRequests(clients[:n], times, r.request)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", r.label, err)
			}
			got.label, got.clients = r.label, n
			all = append(all, got)
			fmt.Fprintf(b.raw, "%d VMs: %s, %d at once: p50 %s, p99 %s, worst %s, %s\n", len(vms), r.label, n,
				percentile(got.took, 50), percentile(got.took, 99), percentile(got.took, 100), rate(got.rate))
		}
	}
	return all, nil
}

// timeRequests runs the clients in parallel. Each repeats the request the given number of
// times.
func timeRequests(clients []*client.Client, times int, request func(*client.Client) error) (readResult, error) {
	took := make([]time.Duration, len(clients)*times)
	errs := make([]error, len(clients))
	var wg sync.WaitGroup
	began := time.Now()
	for i, c := range clients {
		wg.Go(func() {
			for j := range times {
				start := time.Now()
				if errs[i] = request(c); errs[i] != nil {
					return
				}
				took[i*times+j] = time.Since(start)
			}
		})
	}
	wg.Wait()
	elapsed := time.Since(began).Seconds()
	for _, err := range errs {
		if err != nil {
			return readResult{}, err // the other errors are similar
		}
	}
	return readResult{took: took, rate: float64(len(took)) / elapsed}, nil
}

// readPage reads the first page of a list, which must be full.
func readPage[T any](ctx context.Context, c *client.Client, path string) error {
	n := 0
	for _, err := range client.Each[T](ctx, c, path, client.Filter{Field: "pageSize", Value: fmt.Sprint(pageSize)}) {
		if err != nil {
			return err
		}
		if n++; n == pageSize {
			return nil
		}
	}
	return fmt.Errorf("got %d objects, want a full page", n)
}
