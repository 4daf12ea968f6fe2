package input

import (
	"strings"
	"testing"
)

func TestBucketURL(t *testing.T) {
	for text, want := range map[string]string{
		" S3.example.com/backups/ ":                         "https://s3.example.com/backups",
		"HTTP://[::1]:9000//backups/a b//c/":                "http://[::1]:9000/backups/a%20b/c",
		"https://my.backups.s3.eu-west-1.amazonaws.com/sub": "https://s3.eu-west-1.amazonaws.com/my.backups/sub",
		"https://s3.eu-west-1.amazonaws.com/backups":        "https://s3.eu-west-1.amazonaws.com/backups",
	} {
		if got, err := BucketURL(text); err != nil || got.String() != want {
			t.Errorf("%q: got %s, %v, want %s", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"": "not valid", "s3://backups/pleiad": "must name the storage's server", "https://s3.example.com": "a bucket's name",
		"https://key:hid/den@s3.example.com/backups": "no user, password", "https://s3.example.com/backups?key=hid": "no user, password",
	} {
		if _, err := BucketURL(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hid") {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}
