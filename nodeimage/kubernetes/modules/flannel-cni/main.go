// Command flannel is the CNI plugin for flannel networks. It reads the subnet that
// flanneld leased for this node and runs the bridge plugin with addresses from that
// subnet.
//
// ADD saves the configuration of the bridge plugin in a file for each container and
// interface. DEL and CHECK use it again, even if the lease has changed since.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	defaultSubnetFile = "/run/flannel/subnet.env"
	defaultDataDir    = "/var/lib/cni/flannel"
)

// Error codes of the CNI specification.
const (
	codeEnvironment = 4
	codeIO          = 5
	codeDecode      = 6
	codeConfig      = 7
	codeTryAgain    = 11
	codeNotReady    = 50
)

// cniError is the error object that the CNI specification defines.
type cniError struct {
	CNIVersion string `json:"cniVersion,omitempty"`
	Code       int    `json:"code"`
	Msg        string `json:"msg"`
}

func (e *cniError) Error() string { return e.Msg }

func fail(code int, format string, args ...any) error {
	return &cniError{Code: code, Msg: "flannel: " + fmt.Sprintf(format, args...)}
}

// errDelegate means that the delegate failed and has already printed its error.
var errDelegate = errors.New("flannel: the delegated plugin failed")

type object = map[string]any

// config has the fields of the network configuration that this plugin uses.
type config struct {
	CNIVersion    string            `json:"cniVersion"`
	Name          string            `json:"name"`
	SubnetFile    string            `json:"subnetFile"`
	DataDir       string            `json:"dataDir"`
	Delegate      object            `json:"delegate"`
	RuntimeConfig object            `json:"runtimeConfig"`
	PrevResult    json.RawMessage   `json:"prevResult"`
	Attachments   []json.RawMessage `json:"cni.dev/valid-attachments"`
}

func main() {
	err := run(os.Getenv, os.Stdin, os.Stdout)
	if err == nil {
		return
	}
	var ce *cniError
	if errors.As(err, &ce) {
		json.NewEncoder(os.Stdout).Encode(ce)
	} else if !errors.Is(err, errDelegate) {
		json.NewEncoder(os.Stdout).Encode(cniError{Code: codeIO, Msg: err.Error()})
	}
	os.Exit(1)
}

func run(getenv func(string) string, stdin io.Reader, stdout io.Writer) error {
	command := getenv("CNI_COMMAND")
	if command == "VERSION" {
		return json.NewEncoder(stdout).Encode(object{
			"cniVersion":        "1.1.0",
			"supportedVersions": []string{"0.3.0", "0.3.1", "0.4.0", "1.0.0", "1.1.0"},
		})
	}
	conf := config{SubnetFile: defaultSubnetFile, DataDir: defaultDataDir}
	if err := json.NewDecoder(stdin).Decode(&conf); err != nil {
		return fail(codeDecode, "network configuration: %v", err)
	}
	p := plugin{conf: conf, path: getenv("CNI_PATH"), stdout: stdout}
	switch command {
	case "STATUS":
		if _, err := readSubnet(conf.SubnetFile); err != nil {
			return fail(codeNotReady, "flanneld has not leased a subnet yet: %v", err)
		}
		return nil
	case "GC":
		return p.collect()
	case "ADD", "DEL", "CHECK":
	default:
		return fail(codeEnvironment, "CNI_COMMAND is %q", command)
	}
	id, ifname := getenv("CNI_CONTAINERID"), getenv("CNI_IFNAME")
	if id == "" || ifname == "" || strings.ContainsRune(id+ifname, '/') {
		return fail(codeEnvironment, "CNI_CONTAINERID is %q and CNI_IFNAME is %q", id, ifname)
	}
	p.saved = filepath.Join(conf.DataDir, id+"-"+ifname)
	if command == "ADD" {
		return p.add()
	}
	return p.repeat(command)
}

type plugin struct {
	conf   config
	path   string // directories with plugins, separated as in $PATH
	saved  string // file with the delegate's configuration for this attachment
	stdout io.Writer
}

func (p *plugin) add() error {
	sub, err := readSubnet(p.conf.SubnetFile)
	if err != nil {
		// flanneld may still be starting; the runtime retries.
		return fail(codeTryAgain, "flanneld has not leased a subnet yet: %v", err)
	}
	del, err := delegate(&p.conf, sub)
	if err != nil {
		return err
	}
	data, err := json.Marshal(del)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(p.conf.DataDir, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(p.saved, data, 0o600); err != nil {
		return err
	}
	return p.exec(del)
}

// repeat runs the delegate for an existing attachment with the saved configuration.
func (p *plugin) repeat(command string) error {
	data, err := os.ReadFile(p.saved)
	if errors.Is(err, fs.ErrNotExist) && command == "DEL" {
		return nil // never added or already deleted: DEL must be idempotent
	}
	if err != nil {
		return err
	}
	var del object
	if err := json.Unmarshal(data, &del); err != nil {
		return fail(codeDecode, "%s: %v", p.saved, err)
	}
	if p.conf.PrevResult != nil {
		del["prevResult"] = p.conf.PrevResult
	}
	if err := p.exec(del); err != nil || command != "DEL" {
		return err
	}
	return os.Remove(p.saved)
}

// collect passes the runtime's list of valid attachments to the delegate, which then
// frees the addresses of all others.
func (p *plugin) collect() error {
	sub, err := readSubnet(p.conf.SubnetFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	del, err := delegate(&p.conf, sub)
	if err != nil {
		return err
	}
	del["cni.dev/valid-attachments"] = p.conf.Attachments
	return p.exec(del)
}

// exec runs the delegate with the environment and the output of this process.
func (p *plugin) exec(del object) error {
	program, _ := del["type"].(string)
	if program == "" || strings.ContainsRune(program, '/') {
		return fail(codeConfig, "invalid delegate type %q", program)
	}
	input, err := json.Marshal(del)
	if err != nil {
		return err
	}
	for _, dir := range filepath.SplitList(p.path) {
		name := filepath.Join(dir, program)
		if _, err := os.Stat(name); err != nil {
			continue
		}
		cmd := exec.Command(name)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), p.stdout, os.Stderr
		var exit *exec.ExitError
		if err := cmd.Run(); errors.As(err, &exit) {
			return errDelegate
		} else if err != nil {
			return err
		}
		return nil
	}
	return fail(codeConfig, "plugin %q not found in CNI_PATH %q", program, p.path)
}

// subnet is the content of the file that flanneld writes for this node.
type subnet struct {
	network, lease netip.Prefix // lease is this node's part of network
	mtu            int
	masquerade     bool // flanneld masquerades, so the bridge plugin must not
}

func readSubnet(file string) (subnet, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return subnet{}, err
	}
	var s subnet
	prefix := func(value string) netip.Prefix {
		p, perr := netip.ParsePrefix(value)
		err = errors.Join(err, perr)
		// flanneld writes the address of the bridge; we need the range.
		return p.Masked()
	}
	for line := range strings.Lines(string(data)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch key {
		case "FLANNEL_NETWORK":
			s.network = prefix(value)
		case "FLANNEL_SUBNET":
			s.lease = prefix(value)
		case "FLANNEL_MTU":
			var perr error
			s.mtu, perr = strconv.Atoi(value)
			err = errors.Join(err, perr)
		case "FLANNEL_IPMASQ":
			var perr error
			s.masquerade, perr = strconv.ParseBool(value)
			err = errors.Join(err, perr)
		}
	}
	if err != nil {
		return subnet{}, fmt.Errorf("%s: %w", file, err)
	}
	if !s.network.IsValid() || !s.lease.IsValid() || s.mtu == 0 {
		return subnet{}, fmt.Errorf("%s: incomplete", file)
	}
	return s, nil
}

// delegate returns the delegate's configuration for the node's subnet. Values in
// conf.Delegate take precedence over the defaults.
func delegate(conf *config, s subnet) (object, error) {
	del := object{"type": "bridge", "mtu": s.mtu, "ipMasq": !s.masquerade}
	for k, v := range conf.Delegate {
		del[k] = v
	}
	if del["type"] == "bridge" {
		if _, ok := del["isGateway"]; !ok {
			del["isGateway"] = true
		}
	}
	if _, ok := del["ipam"]; ok {
		return nil, fail(codeConfig, "delegate.ipam must not be set")
	}
	del["name"], del["cniVersion"] = conf.Name, conf.CNIVersion
	del["ipam"] = object{
		"type":   "host-local",
		"ranges": [][]object{{{"subnet": s.lease}}},
		"routes": []object{{"dst": s.network}},
	}
	if len(conf.RuntimeConfig) > 0 {
		del["runtimeConfig"] = conf.RuntimeConfig
	}
	return del, nil
}
