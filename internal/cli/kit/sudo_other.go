//go:build !linux

package kit

// No server runs on other systems, so "setup" has no use for sudo.
func leaveSudo(func(string) string) (*sudoCaller, error) { return nil, nil }
