// Package accounts establishes who a caller is. It manages local users, service accounts,
// tokens and sessions; package policy decides what the caller may then do.
//
// Every token has a record in the store, which is checked on each request, so a revocation
// takes effect at once. Long-lived tokens and refresh tokens are random, and the record holds
// their hash. The access tokens of a session are signed and last five minutes. Renewing one
// asks the identity provider about the user again.
package accounts
