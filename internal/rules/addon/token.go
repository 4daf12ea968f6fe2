package addon

import "strings"

// TokenPrefix begins the tokens with which add-ons call Pleiad.
const TokenPrefix = "pleiad-addon."

// Token identifies an add-on of a cluster.
type Token struct {
	ClusterID, AddOn, Secret string
}

// Encode returns the token as the add-on sends it.
func (t Token) Encode() string { return TokenPrefix + t.ClusterID + "." + t.AddOn + "." + t.Secret }

// ParseToken splits an encoded token. It does not verify it.
func ParseToken(s string) (Token, bool) {
	rest, ok := strings.CutPrefix(s, TokenPrefix)
	parts := strings.Split(rest, ".")
	if !ok || len(parts) != 3 || parts[2] == "" {
		return Token{}, false
	}
	return Token{ClusterID: parts[0], AddOn: parts[1], Secret: parts[2]}, true
}

// TokenSecret returns the name of the cluster's secret that holds an add-on's Token.Secret.
func TokenSecret(addOn string) string { return "add-on-token/" + addOn }
