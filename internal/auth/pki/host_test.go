package pki

import (
	"bytes"
	"crypto/rand"
	"testing"
	"time"
)

func TestHostAuthorityIsTheSameOnAllReplicas(t *testing.T) {
	ca, err := NewAuthority("test", time.Hour, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := ca.Issue(Leaf{CommonName: "pleiad", Client: true}, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	_, first, err := HostAuthority(pair)
	if _, second, _ := HostAuthority(pair); err != nil || !bytes.Equal(first, second) {
		t.Errorf("got %v and the authorities\n%s%swant the same one twice", err, first, second)
	}
}
