package main

import (
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/kinds"
)

func probeKinds() kind.Registry { return kind.NewRegistry(kubernetes.Kind{}, kinds.Swarm()) }
