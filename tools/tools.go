//go:build tools

// Package tools pins the versions of the linters, separately from the product's dependencies.
package tools

import _ "honnef.co/go/tools/cmd/staticcheck"
