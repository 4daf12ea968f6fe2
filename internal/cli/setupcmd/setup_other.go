//go:build !linux

package setupcmd

import "errors"

func findLocalServer(func(string) string) (*localServer, error) {
	return nil, noServerError{errors.New("only Linux can run one")}
}
