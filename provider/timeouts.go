package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/pleiad/pleiad/internal/input"
)

const blockTimeouts = "timeouts"

// defaultTimeouts allow an update to replace all nodes of a large cluster, one at a time.
var defaultTimeouts = map[string]string{"create": "1h", "update": "6h", "delete": "1h"}

func timeoutsSchema() map[string]schema.Block {
	all := map[string]schema.Attribute{}
	for name, value := range defaultTimeouts {
		all[name] = schema.StringAttribute{Optional: true, Description: "How long to wait. Default: " + value + "."}
	}
	return map[string]schema.Block{blockTimeouts: schema.SingleNestedBlock{Attributes: all}}
}

func timeoutOf(object tftypes.Value, name string) (time.Duration, error) {
	given := attributesOf(attributesOf(object)[blockTimeouts]).text(name)
	spelled, err := input.MustRule("duration 1s..30d").Read(cmp.Or(given, defaultTimeouts[name]))
	if err != nil {
		return 0, fmt.Errorf("timeouts.%s: %w", name, err)
	}
	return input.Duration(spelled)
}

func checkTimeouts(object tftypes.Value) (all error) {
	for _, name := range slices.Sorted(maps.Keys(defaultTimeouts)) {
		_, err := timeoutOf(object, name)
		all = errors.Join(all, err)
	}
	return all
}

func withTimeout(ctx context.Context, object tftypes.Value, name string) (context.Context, context.CancelFunc) {
	timeout, _ := timeoutOf(object, name) // checkTimeouts has passed
	return context.WithTimeout(ctx, timeout)
}
