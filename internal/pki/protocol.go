package pki

// OwnCAProtocol is a name that a client adds to its TLS application protocols (ALPN) to ask for
// the certificate from Pleiad's own CA, even if the server has a company's certificate for the
// same host name. No server selects it.
const OwnCAProtocol = "pleiad-ca"
