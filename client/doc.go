// Package client is the Go client of Pleiad's API. The CLI is built on it. It needs only the standard
// library, and later releases keep what it exports. Package [types] has the objects and requests.
//
// A Client has one small client for each noun: c.Clusters.Create, c.VMs.Start. Methods that
// change something return the task that the server recorded; c.Tasks.Wait and c.Tasks.Follow
// follow it to its end. Lists are complete: the client reads page after page. The function
// Each iterates over a list without loading all of it.
//
// # Trust
//
// A server is trusted either by root certificates (Options.RootCAs, or those of
// the machine) or by the SHA-256 of its CA certificate (Options.CAFingerprint).
// In the second case the chain that the server sends must contain that
// certificate and verify against it. FetchCertificate returns what a user has
// to confirm before either is known.
//
// # Errors
//
// A refusal by the server is a *ResponseError that wraps the server's
// *types.Error: compare it with errors.Is(err, types.ErrorOf(code)). If no
// response arrived, the error is the network's and names the endpoint.
//
// # Several endpoints
//
// The client tries the replicas in turn. It moves to the next one if an endpoint
// cannot be reached or reports that it has lost its store. A request that may
// already have arrived is sent again only if it changes nothing, or has an idempotency key.
//
// # Safe changes
//
// [Client.IfVersion] keeps two writers from overwriting each other, and [Client.WithIdempotencyKey]
// keeps a retry from creating anything twice.
//
// # Concurrency
//
// All methods are safe for concurrent use. Calls end after Options.Timeout,
// except uploads, backups and following a task, which only the context limits.
package client
