package docker

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// hangUpGrace is how long a client has to read the rest of a stream, and to close it.
const hangUpGrace = time.Minute

// halfCloser is a connection whose directions can end separately, as standard input and output do.
type halfCloser interface {
	io.ReadWriteCloser
	CloseWrite() error
}

// upgraded is the connection of a client, with the input that has already arrived.
type upgraded struct {
	net.Conn
	input io.Reader
}

// upgrade takes over the client's connection, and only then answers. Otherwise a client could end its
// input while net/http still reads, which would take that for a hang-up.
func (q *request) upgrade(resp *http.Response) (upgraded, error) {
	conn, buffered, err := http.NewResponseController(q.w).Hijack()
	if err != nil {
		return upgraded{}, err
	}
	q.answered = true
	header := http.Header{"Connection": {"Upgrade"}, "Upgrade": {"tcp"}}
	copyHeaders(header, resp.Header, answerHeaders)
	answer := http.Response{StatusCode: http.StatusSwitchingProtocols, ProtoMajor: 1, ProtoMinor: 1, Header: header}
	if err := cmp.Or(answer.Write(buffered), buffered.Flush()); err != nil {
		return upgraded{}, errors.Join(err, conn.Close())
	}
	return upgraded{conn, io.MultiReader(io.LimitReader(buffered, int64(buffered.Reader.Buffered())), conn)}, nil
}

// splice joins a client to an Engine until the output ends or the client hangs up, and closes both.
func splice(ctx context.Context, client upgraded, from halfCloser, delivered func()) {
	hangUp := func() { _, _ = client.Close(), from.Close() }
	defer hangUp()
	defer context.AfterFunc(ctx, hangUp)()
	var input sync.WaitGroup
	defer input.Wait()
	input.Go(func() {
		_, _ = io.Copy(from, client.input)
		_ = from.CloseWrite()
		awaitHangUp(client.Conn)
		_ = from.Close()
	})
	_, err := io.Copy(client, from)
	delivered()
	half, ok := client.Conn.(halfCloser)
	if err != nil || !ok {
		hangUp()
		return
	}
	// Closing with unread input would reset the connection, and the client could lose the last output.
	_, _, _ = from.Close(), half.CloseWrite(), client.SetReadDeadline(time.Now().Add(hangUpGrace))
}

// awaitHangUp returns when a client has closed its connection. The end of its input is only a message of TLS.
func awaitHangUp(client net.Conn) {
	if secure, ok := client.(*tls.Conn); ok {
		client = secure.NetConn()
	}
	_, _ = io.Copy(io.Discard, client)
}
