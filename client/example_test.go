package client_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// Create a cluster, and wait until it is ready.
func Example() {
	ctx := context.Background()
	c, err := client.New(client.Options{Endpoints: []string{os.Getenv("SERVER")}, CAFingerprint: os.Getenv("FINGERPRINT"), Token: os.Getenv("TOKEN")})
	if err != nil {
		log.Fatal(err)
	}
	spec := types.ClusterCreateSpec{Name: "shop", Type: "KUBERNETES", WorkerCount: new(2)}
	task, err := c.WithIdempotencyKey(rand.Text()).Clusters.Create(ctx, os.Getenv("PROJECT_ID"), spec)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := c.Tasks.Wait(ctx, task.ID, nil); err != nil {
		log.Fatal(err)
	}
	fmt.Println("created cluster", task.Entity.ID)
}

// Add a worker, unless someone else has changed the cluster in the meantime.
func ExampleClient_IfVersion() {
	ctx := context.Background()
	c, err := client.New(client.Options{Endpoints: []string{os.Getenv("SERVER")}, CAFingerprint: os.Getenv("FINGERPRINT"), Token: os.Getenv("TOKEN")})
	if err != nil {
		log.Fatal(err)
	}
	cluster, err := c.Clusters.Get(ctx, os.Getenv("CLUSTER_ID"))
	if err != nil {
		log.Fatal(err)
	}
	oneMore := types.ClusterResizeOperation{NewWorkerCount: new(cluster.WorkerCount + 1)}
	_, err = c.IfVersion(cluster.ResourceVersion).Clusters.Resize(ctx, cluster.ID, oneMore)
	if errors.Is(err, types.ErrorOf(types.CodeVersionConflict)) {
		fmt.Println("the cluster has changed; read it again")
	} else if err != nil {
		log.Fatal(err)
	}
}
