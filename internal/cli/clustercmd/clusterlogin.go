package clustercmd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

const (
	clusterLoginTimeout = 20 * time.Second
	maxLoginAnswer      = 1 << 20
	loginRetries        = 5
)

// clusterFault is an answer with a status of 500 or more, as a cluster gives while it elects a leader.
type clusterFault struct{ error }

// logInToCluster exchanges a credential for a token of the cluster's own.
func logInToCluster(ctx context.Context, login types.ClientLogin, credential *types.ClusterCredential) (string, error) {
	answer, err := postLogin(ctx, login, credential)
	for attempt := 1; errors.As(err, new(clusterFault)); attempt++ {
		if attempt > loginRetries || !retry.Pause(ctx, retry.Delay(attempt, 500*time.Millisecond, 3*time.Second)) {
			return "", kit.WithAction(fmt.Errorf("log in to the cluster: %w", err), `see what is wrong with "pleiad cluster check"`)
		}
		answer, err = postLogin(ctx, login, credential)
	}
	if err != nil {
		return "", kit.WithAction(fmt.Errorf("log in to the cluster: %w", err),
			`check that this machine can reach the cluster's subnet, and run "pleiad cluster check"`)
	}
	var fields map[string]json.RawMessage
	var token string
	if json.Unmarshal(answer, &fields) != nil || json.Unmarshal(fields[login.Field], &token) != nil || token == "" {
		return "", kit.WithAction(fmt.Errorf("log in to the cluster: the answer of %s has no text in the field %q", login.URL, login.Field),
			`ask an operator to correct "login" in the type's kind.yaml`)
	}
	return token, nil
}

func postLogin(ctx context.Context, login types.ClientLogin, credential *types.ClusterCredential) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, clusterLoginTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, login.URL, strings.NewReader(login.Body))
	if err != nil {
		return nil, err
	}
	if request.URL.Scheme != "https" {
		return nil, fmt.Errorf("%s does not use HTTPS, so it cannot get the credential", login.URL)
	}
	request.Header.Set("Content-Type", "application/json")
	config, err := clusterTLS(credential)
	if err != nil {
		return nil, err
	}
	// Unlike a client, a transport follows no redirect, which would pass the credential on.
	transport := &http.Transport{TLSClientConfig: config, Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", login.URL, err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxLoginAnswer))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", login.URL, err)
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		text := string(answer)
		if credential.Token != "" {
			text = strings.ReplaceAll(text, credential.Token, "[token]")
		}
		err := fmt.Errorf("%s answered %s: %.300s", login.URL, response.Status, kit.OneLine(text))
		if response.StatusCode >= http.StatusInternalServerError {
			return nil, clusterFault{err}
		}
		return nil, err
	}
	return answer, nil
}

// clusterTLS trusts only the credential's CA, and presents its certificate if it has one.
func clusterTLS(credential *types.ClusterCredential) (*tls.Config, error) {
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if !config.RootCAs.AppendCertsFromPEM([]byte(credential.CA)) {
		return nil, errors.New("the credential has no CA certificate")
	}
	if credential.Certificate != "" {
		pair, err := tls.X509KeyPair([]byte(credential.Certificate), []byte(credential.Key))
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
