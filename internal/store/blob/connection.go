package blob

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	connectTimeout = 5 * time.Second
	// stallTimeout ends a request that makes no progress. Its length depends on the file, so it has no other limit.
	stallTimeout = 2 * time.Minute
)

// newTransport trusts the machine's CAs, and those in a PEM bundle.
func newTransport(bundle string) *http.Transport {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	roots.AppendCertsFromPEM([]byte(bundle))
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: dial, DisableCompression: true, IdleConnTimeout: time.Minute,
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, TLSHandshakeTimeout: connectTimeout,
	}
}

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return watchedConn{conn}, nil
}

// watchedConn fails once no data has moved in either direction for stallTimeout.
type watchedConn struct{ net.Conn }

func (c watchedConn) Read(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // a closed connection also fails below
	return c.Conn.Read(p)
}

func (c watchedConn) Write(p []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout))
	return c.Conn.Write(p)
}

const adviceParts = "backups need multipart uploads as in Amazon S3; allow them for the keys, or choose another storage"

var adviceByCode = map[string]string{
	"NoSuchBucket":                 "create the bucket, or correct its name in the URL",
	"InvalidAccessKeyId":           "check the access key",
	"SignatureDoesNotMatch":        "check the secret key",
	"AccessDenied":                 "check the keys, and allow them to list, read, write and delete objects",
	"AuthorizationHeaderMalformed": "pass the bucket's region with --region",
	"InvalidPart":                  adviceParts,
	"NotImplemented":               adviceParts,
	"RequestTimeTooSkewed":         "correct the clock of this machine or of the storage",
}

// Explain turns an error of a Bucket into one for operators. It can name the storage's address.
func Explain(err error) *model.Error {
	advice := "check the URL, and that the storage is running and can be reached"
	if refusal, ok := errors.AsType[minio.ErrorResponse](err); ok {
		advice = cmp.Or(adviceByCode[refusal.Code], advice)
	} else if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		advice = "pass the certificate of the storage's CA with --trust-bundle"
	} else if errors.Is(err, errChangedContent) {
		advice = adviceParts
	}
	return model.Errorf(model.CodeBackupStorage, "cannot use the bucket: %.500s", strings.TrimSuffix(err.Error(), ".")).WithAction("%s", advice)
}
