package input

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"strings"
)

// Bucket is a place in S3-compatible storage.
type Bucket struct{ Scheme, Host, Name, Prefix string }

const bucketExample = "https://s3.example.com/BUCKET or https://s3.example.com/BUCKET/FOLDER"

var (
	bucketName = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{1,61}[A-Za-z0-9]$`)
	// amazonHost matches the form that Amazon's console shows, with the bucket in the host name.
	amazonHost = regexp.MustCompile(`^(.+)\.(s3[a-z0-9.-]*\.amazonaws\.com)$`)
)

// BucketURL reads the URL of a bucket, or of a folder in one. The default scheme is https. Errors do
// not repeat the URL, which could have a password.
func BucketURL(text string) (Bucket, error) {
	if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	switch {
	case strings.ContainsAny(text, "@?#"):
		return Bucket{}, errors.New("the URL must have no user, password or query; pass the keys separately")
	case err != nil || u.Hostname() == "":
		return Bucket{}, errors.New("the URL is not valid; write " + bucketExample)
	case u.Scheme != "https" && u.Scheme != "http":
		return Bucket{}, errors.New("the URL must name the storage's server; write " + bucketExample)
	}
	b := Bucket{Scheme: u.Scheme, Host: strings.ToLower(u.Host)}
	if found := amazonHost.FindStringSubmatch(b.Host); found != nil {
		b.Host, u.Path = found[2], found[1]+u.Path
	}
	b.Name, b.Prefix, _ = strings.Cut(path.Clean("/" + u.Path)[1:], "/")
	if !bucketName.MatchString(b.Name) {
		return Bucket{}, fmt.Errorf("the URL's path must start with a bucket's name of 3 to 63 characters (was %s); write %s", quote(b.Name), bucketExample)
	}
	return b, nil
}

// String returns the URL in its shortest form.
func (b Bucket) String() string {
	return (&url.URL{Scheme: b.Scheme, Host: b.Host, Path: path.Join("/", b.Name, b.Prefix)}).String()
}
