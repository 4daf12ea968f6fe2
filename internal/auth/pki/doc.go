// Package pki creates certificate authorities, certificates, keys and tokens, both for
// Pleiad itself and for clusters.
//
// All keys are ECDSA on P-256. Private keys are written as PEM with PKCS #8; SEC 1 can be read
// as well. Certificates are valid from Skew before their creation, because the clocks of new
// nodes may be behind, and never longer than their authority. Tokens are JWTs; ES256 is the
// only accepted algorithm.
//
// Callers pass the current time, and a source of randomness for serial numbers and tokens.
// Keys and signatures always use the system's secure source. The package is safe for concurrent
// use. Pair and kind.Secret contain private keys: store them only in files of mode 0600 or
// encrypted in the store, and never log them.
package pki
