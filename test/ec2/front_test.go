package ec2

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
)

const blockSize = 512 << 10

// request is a call of an API, with its action as IAM names it.
type request struct {
	*http.Request
	action string
	form   url.Values
	body   []byte
}

// fault answers a request in place of the cloud. pass lets the cloud carry it out.
type fault func(w http.ResponseWriter, r request, pass func() *httptest.ResponseRecorder)

// front serves TLS in front of moto, one request at a time. It adds what moto does not imitate: quotas, client
// tokens, the states and the checks of uploads, and secondary addresses that leave their former interface.
type front struct {
	t     *testing.T
	moto  *httputil.ReverseProxy
	admin *ec2.Client
	dir   string // has the content of snapshots

	mu         sync.Mutex
	used       map[string]bool
	faults     map[string][]fault // by action, or "" for all changes
	cpuQuota   int
	tokens     map[string][]byte       // the first answer to each
	blocks     map[string]map[int]bool // by snapshot
	incomplete map[string]string       // the state of snapshots
	secondary  map[string]string       // the interface, by address
	// changed is called after each successful request to EC2, with its answer.
	changed func(r request, answer []byte)
}

func newFront(t *testing.T, moto, dir string, admin *ec2.Client) *front {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: moto})
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	return &front{
		t: t, moto: proxy, admin: admin, dir: dir, cpuQuota: 64, changed: func(request, []byte) {},
		used: map[string]bool{}, faults: map[string][]fault{}, tokens: map[string][]byte{}, blocks: map[string]map[int]bool{},
		incomplete: map[string]string{}, secondary: map[string]string{},
	}
}

// locked calls f between two requests.
func (f *front) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// inject answers the next requests with an action.
func (f *front) inject(action string, faults ...fault) {
	f.locked(func() { f.faults[action] = faults })
}

func parse(r *http.Request) (request, error) {
	body, err := io.ReadAll(r.Body)
	out := request{Request: r, body: body}
	switch {
	case r.Header.Get("X-Amz-Target") != "":
		out.action = "servicequotas:" + strings.TrimPrefix(path.Ext(r.Header.Get("X-Amz-Target")), ".")
	case r.URL.Path == "/snapshots":
		out.action = "ebs:StartSnapshot"
	case strings.Contains(r.URL.Path, "/blocks/"):
		out.action = "ebs:PutSnapshotBlock"
	case strings.Contains(r.URL.Path, "/completion/"):
		out.action = "ebs:CompleteSnapshot"
	default:
		out.form, _ = url.ParseQuery(string(body))
		out.action = "ec2:" + out.form.Get("Action")
	}
	return out, err
}

func (r request) changes() bool {
	return !strings.Contains(r.action, ":Describe") && !strings.Contains(r.action, ":Get") && r.action != "ebs:PutSnapshotBlock"
}

func (f *front) ServeHTTP(w http.ResponseWriter, raw *http.Request) {
	r, err := parse(raw)
	if err != nil {
		return // the client has hung up
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.used[r.action] = true
	pass := func() *httptest.ResponseRecorder { return f.serve(r) }
	key := r.action
	if len(f.faults[key]) == 0 && r.changes() {
		key = ""
	}
	handle := fault(succeed)
	if next := f.faults[key]; len(next) > 0 {
		handle, f.faults[key] = next[0], next[1:]
	}
	handle(w, r, pass)
}

func succeed(w http.ResponseWriter, _ request, pass func() *httptest.ResponseRecorder) {
	answer := pass()
	w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
	w.WriteHeader(answer.Code)
	_, _ = w.Write(answer.Body.Bytes())
}

// loseAnswer carries a request out, and drops the connection.
func loseAnswer(_ http.ResponseWriter, _ request, pass func() *httptest.ResponseRecorder) {
	pass()
	panic(http.ErrAbortHandler)
}

func refuse(status int, code, message string) fault {
	return func(w http.ResponseWriter, r request, _ func() *httptest.ResponseRecorder) {
		w.Header().Set("X-Amzn-Errortype", code)
		w.WriteHeader(status)
		if r.form == nil {
			_, _ = fmt.Fprintf(w, `{"Message": %q}`, message)
		} else {
			_, _ = fmt.Fprintf(w, "<Response><Errors><Error><Code>%s</Code><Message>%s</Message></Error></Errors></Response>", code, message)
		}
	}
}

// emptyPage answers with an empty list. Unless next is empty, another page follows.
func emptyPage(next string) fault {
	return func(w http.ResponseWriter, r request, _ func() *httptest.ResponseRecorder) {
		_, _ = fmt.Fprintf(w, "<%sResponse><nextToken>%s</nextToken></%[1]sResponse>", r.form.Get("Action"), next)
	}
}

func (f *front) serve(r request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	token := r.form.Get("ClientToken")
	switch {
	case r.action == "servicequotas:GetServiceQuota":
		_, _ = fmt.Fprintf(w, `{"Quota": {"Value": %d}}`, map[bool]int{true: f.cpuQuota, false: 50}[bytes.Contains(r.body, []byte(`"ec2"`))])
	case r.action == "ebs:PutSnapshotBlock" && f.storeBlock(r) > 0: // moto would keep all blocks in memory
		w.WriteHeader(http.StatusCreated)
	case r.action == "ebs:CompleteSnapshot": // moto cannot verify the signature of an empty body
		if got, want := r.Header.Get("X-Amz-ChangedBlocksCount"), strconv.Itoa(len(f.blocks[path.Base(r.URL.Path)])); got != want {
			f.t.Errorf("got a count of %s blocks, want %s", got, want)
		}
		delete(f.incomplete, path.Base(r.URL.Path))
		w.WriteHeader(http.StatusAccepted)
	case f.tokens[token] != nil && f.isGone(r, f.tokens[token]):
		refuse(http.StatusBadRequest, "IdempotentParameterMismatch", "")(w, r, nil)
	case f.tokens[token] != nil:
		_, _ = w.Write(f.tokens[token])
	default:
		r.Body = io.NopCloser(bytes.NewReader(r.body))
		if f.moto.ServeHTTP(w, r.WithContext(f.t.Context())); w.Code < http.StatusMultipleChoices {
			w.Body = bytes.NewBuffer(brokenMAC.ReplaceAllFunc(w.Body.Bytes(), repairMAC))
			w.Body = bytes.NewBuffer(snapshotState.ReplaceAllFunc(w.Body.Bytes(), f.markIncomplete))
			f.finish(r, w.Body.Bytes())
		}
	}
	return w
}

// brokenMAC matches the MAC addresses of moto, which have a part of their format string in them.
var brokenMAC = regexp.MustCompile(`02:00:00(:\d+02x){3}`)

func repairMAC(broken []byte) []byte {
	sum := sha256.Sum256(broken)
	return fmt.Appendf(nil, "02:00:00:%02x:%02x:%02x", sum[0], sum[1], sum[2])
}

var snapshotState = regexp.MustCompile(`<snapshotId>[^<]*</snapshotId>\s*<volumeId>[^<]*</volumeId>\s*<status>completed`)

func (f *front) markIncomplete(snapshot []byte) []byte {
	return bytes.Replace(snapshot, []byte("completed"), []byte(cmp.Or(f.incomplete[element(snapshot, "snapshotId")], "completed")), 1)
}

// abandonUploads does what EBS does after ten minutes.
func (f *front) abandonUploads() {
	f.locked(func() {
		for id := range f.incomplete {
			f.incomplete[id] = "error"
		}
	})
}

// isGone reports whether the volume in an answer has been deleted.
func (f *front) isGone(r request, answer []byte) bool {
	if r.action != "ec2:CreateVolume" {
		return false
	}
	_, err := f.admin.DescribeVolumes(f.t.Context(), &ec2.DescribeVolumesInput{VolumeIds: []string{element(answer, "volumeId")}})
	return err != nil
}

// element returns the text of the first XML element with a name.
func element(xml []byte, name string) string {
	_, rest, _ := strings.Cut(string(xml), "<"+name+">")
	text, _, _ := strings.Cut(rest, "<")
	return text
}

func (f *front) finish(r request, answer []byte) {
	if token := r.form.Get("ClientToken"); token != "" {
		f.tokens[token] = answer
	}
	switch r.action {
	case "ebs:StartSnapshot":
		var started struct{ SnapshotID string }
		_ = json.Unmarshal(answer, &started)
		f.incomplete[started.SnapshotID] = "pending"
		f.inherit(r, started.SnapshotID)
	case "ec2:AssignPrivateIpAddresses":
		address := r.form.Get("PrivateIpAddress.1")
		former := f.secondary[address]
		f.secondary[address] = r.form.Get("NetworkInterfaceId")
		_, err := f.admin.UnassignPrivateIpAddresses(f.t.Context(), &ec2.UnassignPrivateIpAddressesInput{NetworkInterfaceId: &former, PrivateIpAddresses: []string{address}})
		if moved := err == nil; moved && r.form.Get("AllowReassignment") != "true" {
			f.t.Errorf("got no permission to take %s from %s", address, former)
		}
	}
	f.changed(r, answer)
}

// inherit gives a new snapshot the content of its parent, if it has one.
func (f *front) inherit(r request, snapshot string) {
	var asked struct {
		ParentSnapshotID string
		Encrypted        *bool
	}
	_ = json.Unmarshal(r.body, &asked)
	if asked.ParentSnapshotID == "" {
		return
	}

	if asked.Encrypted != nil || f.incomplete[asked.ParentSnapshotID] != "" {
		f.t.Errorf("got %s, want a complete parent, and no choice of encryption", r.body)
	}
	if err := os.Link(filepath.Join(f.dir, asked.ParentSnapshotID), filepath.Join(f.dir, snapshot)); err != nil {
		f.t.Error(err)
	}
}

// storeBlock writes a block to its snapshot's file, and returns its index.
func (f *front) storeBlock(r request) int {
	parts := strings.Split(r.URL.Path, "/")
	snapshot := parts[2]
	index, _ := strconv.Atoi(parts[4])
	if sum := sha256.Sum256(r.body); len(r.body) != blockSize || r.Header.Get("X-Amz-Checksum") != base64.StdEncoding.EncodeToString(sum[:]) {
		f.t.Errorf("got block %d with %d bytes, want %d and their checksum", index, len(r.body), blockSize)
	}
	if f.blocks[snapshot] == nil {
		f.blocks[snapshot] = map[int]bool{}
	}
	f.blocks[snapshot][index] = true
	if bytes.Count(r.body, []byte{0}) == blockSize {
		return index
	}
	file, err := os.OpenFile(filepath.Join(f.dir, snapshot), os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = file.WriteAt(r.body, int64(index)*blockSize)
		_ = file.Close()
	}
	if err != nil {
		f.t.Error(err)
	}
	return index
}
