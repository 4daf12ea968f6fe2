// Package convert lets the command line apply the server's own rules, such as those of package health,
// to the types of the public client.
package convert

import (
	"encoding/json"
	"fmt"
)

// To turns a value of package client/types into its namesake in package model, or the reverse.
// The one is generated from the other, so it panics only if the types are not namesakes.
func To[T any](from any) (to T) {
	text, err := json.Marshal(from)
	if err == nil {
		err = json.Unmarshal(text, &to)
	}
	if err != nil {
		panic(fmt.Errorf("convert %T to %T: %w", from, to, err))
	}
	return to
}
