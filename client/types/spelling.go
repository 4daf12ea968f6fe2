// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"strings"
)

// ClusterTypeOf returns the type that a user means by a name such as my-cache.
func ClusterTypeOf(name string) ClusterType {
	return ClusterType(strings.ReplaceAll(strings.ToUpper(strings.TrimSpace(name)), "-", "_"))
}
