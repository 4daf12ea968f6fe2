package lxdapi

import (
	"context"
	"errors"
	"net/url"

	"github.com/coder/websocket"
)

// Socket connects to a WebSocket of an operation, such as "0" or "control".
func (c *Client) Socket(ctx context.Context, op Operation, name string) (*websocket.Conn, error) {
	secrets, _ := op.Metadata["fds"].(map[string]any)
	secret, _ := secrets[name].(string)
	address := "wss://lxd" + Path("operations", op.ID, "websocket")
	conn, _, err := websocket.Dial(ctx, address+"?secret="+url.QueryEscape(secret), &websocket.DialOptions{HTTPClient: c.http})
	if failure, ok := errors.AsType[*url.Error](err); ok {
		failure.URL = address // without the secret
		return nil, failure
	}
	return conn, err
}
