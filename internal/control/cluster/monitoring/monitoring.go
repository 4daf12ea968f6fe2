// Package monitoring connects the clusters of a project to the one that stores their metrics and
// logs, admits users to that store, and exports what Pleiad knows about clusters and hosts.
//
// It stores nothing. All keys are derived from the token of the store's add-on, and end with it.
package monitoring

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/observer"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// Names of the add-ons.
const (
	AgentsAddOn = addon.Monitoring
	StoreAddOn  = addon.MonitoringStore
)

const (
	// caSecret names the CA of a cluster, which signs the certificates of its add-ons.
	caSecret           = "ca"
	credentialLifetime = 5 * time.Minute
)

// Service serves the monitoring add-ons and their users.
type Service struct {
	tasks.Base
	Nodes    *nodes.Service
	Observer *observer.Observer
	Clusters *clusters.Core
}

// hub is the cluster that runs a project's store.
type hub struct {
	cluster *model.Cluster
	url, ca string
	secret  []byte
}

// writeToken returns the token with which a cluster sends its data.
func (h *hub) writeToken(cl *model.Cluster) string {
	mac := hmac.New(sha256.New, h.secret)
	mac.Write([]byte(cl.ID))
	return hex.EncodeToString(mac.Sum(nil))
}

// running returns the clusters of a project that have an add-on, the oldest first.
func (s *Service) running(projectID, addOn string) ([]*model.Cluster, error) {
	all, _, err := store.Clusters.List(s.Store, store.Query{Index: "projectId", Value: projectID})
	return slices.DeleteFunc(slices.Clone(all), func(cl *model.Cluster) bool {
		a := cl.AddOn(addOn)
		runs := a != nil && !a.Removing || addOn == AgentsAddOn && s.hasOwnAgents(cl)
		return !runs || cl.Warm || cl.State == model.ClusterPendingDelete
	}), err
}

// hasOwnAgents reports whether a cluster's nodes send metrics without an add-on.
func (s *Service) hasOwnAgents(cl *model.Cluster) bool {
	k, err := s.Clusters.KindOf(cl)
	return err == nil && kind.Describe(k).Has(model.FeatureMetrics)
}

// hubOf returns the hub of a project, or nil. If several clusters have the add-on, the one that has
// installed it remains the hub.
func (s *Service) hubOf(projectID string) (*hub, error) {
	candidates, err := s.running(projectID, StoreAddOn)
	if len(candidates) == 0 {
		return nil, err
	}
	installed := slices.IndexFunc(candidates, func(cl *model.Cluster) bool { return cl.AddOn(StoreAddOn).Version != "" })
	cl := candidates[max(installed, 0)]
	issued, err := clusters.Secrets.Get(s.Store, cl.ID)
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	secret, addresses := issued.Secrets[addon.TokenSecret(StoreAddOn)].Token, cl.AddOn(StoreAddOn).Addresses
	if secret == "" || len(addresses) == 0 {
		return nil, nil
	}
	ca := kind.Keyring{States: cl.Keys, Stored: issued.Secrets}.Bundle(caSecret)
	return &hub{cl, "https://" + addresses[0], string(ca), []byte(secret)}, nil
}

const noStore = "no cluster of the project runs the add-on " + StoreAddOn

// AgentsInput tells a cluster where to send its metrics and logs.
func (s *Service) AgentsInput(cl *model.Cluster) (kind.AddOnInput, error) {
	h, err := s.hubOf(cl.ProjectID)
	if h == nil {
		return kind.AddOnInput{Waiting: noStore}, err
	}
	return kind.AddOnInput{Data: map[string]string{"url": h.url, "ca": h.ca, "token": h.writeToken(cl)}}, nil
}

// StoreInput tells a store which clusters may write to it, how to recognize users, and where Pleiad is.
func (s *Service) StoreInput(cl *model.Cluster) (kind.AddOnInput, error) {
	h, err := s.hubOf(cl.ProjectID)
	if h == nil {
		return kind.AddOnInput{Waiting: "the store has no key yet"}, err
	}
	if h.cluster.ID != cl.ID {
		return kind.AddOnInput{Waiting: "another cluster of the project already runs the store"}, nil
	}
	readers, err := pki.DeriveTokens(h.secret, s.Clock)
	if err != nil {
		return kind.AddOnInput{}, err
	}
	key, keyErr := readers.PublicKey()
	trust, trustErr := s.Nodes.Trust()
	senders, err := s.running(cl.ProjectID, AgentsAddOn)
	var writers []string
	for _, sender := range senders {
		writers = append(writers, sender.Name+"="+h.writeToken(sender))
	}
	return kind.AddOnInput{Data: map[string]string{
		"readersKey": string(key), "writers": strings.Join(writers, ","),
		"servers": strings.Join(s.Nodes.ControllerURLs(cl.ID), ","), "serverCA": string(trust.Bundle()),
	}}, cmp.Or(keyErr, trustErr, err)
}

// IssueCredential returns a short-lived token that reads the metrics and logs of a project.
func (s *Service) IssueCredential(_ context.Context, projectID, user string) (model.ClusterCredential, error) {
	h, err := s.hubOf(projectID)
	if err != nil {
		return model.ClusterCredential{}, err
	}
	if h == nil {
		return model.ClusterCredential{}, model.Errorf(model.CodeStateError, noStore).
			WithAction("run 'pleiad cluster add-on enable CLUSTER %s'", StoreAddOn)
	}
	readers, err := pki.DeriveTokens(h.secret, s.Clock)
	if err != nil {
		return model.ClusterCredential{}, err
	}
	claims := pki.Claims{ID: tasks.NewID(), Subject: user, Audience: StoreAddOn, Expires: s.Clock().Add(credentialLifetime)}
	token, err := readers.Sign(claims)
	return model.ClusterCredential{ID: claims.ID, Subject: user, Endpoint: h.url, CA: h.ca, Token: token, ExpiresTime: claims.Expires.UnixMilli()}, err
}
