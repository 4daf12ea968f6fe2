// Command serve runs a simulated vCenter and ESXi host until it is interrupted, so that you can
// follow docs/hosts/vsphere.md without vSphere. SIGUSR1 renews the certificate of the vCenter.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/test/vcenter"
)

func main() {
	// The account can start containers as root, so other users must not know its password.
	o := vcenter.Options{Password: rand.Text()}
	flag.StringVar(&o.Image, "image", "", "`file` with a node image that has the formats lxd and ova")
	flag.StringVar(&o.Dir, "dir", "/var/lib/pleiad/lab", "`directory` for the password, kubectl and the containers")
	flag.StringVar(&o.Bridge, "bridge", "pleiadlab0", "`name` of the bridge to create")
	flag.TextVar(&o.Address, "address", netip.MustParsePrefix("100.64.47.1/24"), "`address` of the bridge")
	flag.StringVar(&o.VCenter, "vcenter", "127.0.0.1:8989", "`address` of the vCenter")
	flag.StringVar(&o.ESXi, "esxi", "127.0.0.1:8990", "`address` of the ESXi host")
	flag.Parse()
	if o.Image == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := serve(o); err != nil {
		fmt.Fprintln(os.Stderr, "serve:", err)
		os.Exit(1)
	}
}

func serve(o vcenter.Options) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	renew := make(chan os.Signal, 1)
	signal.Notify(renew, syscall.SIGUSR1)

	lab, err := vcenter.Start(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lab.Close()) }()
	password := filepath.Join(o.Dir, "password")
	if err := os.WriteFile(password, []byte(o.Password+"\n"), 0o600); err != nil {
		return err
	}
	fmt.Printf("vCenter:   %s, fingerprint %s\n", lab.VCenter.Address(), lab.VCenter.Fingerprint())
	fmt.Printf("ESXi:      %s, fingerprint %s\n", lab.ESXi.Address(), lab.ESXi.Fingerprint())
	fmt.Printf("Accounts:  %s, and %s without privileges\n", vspheretest.Username, vspheretest.ReadOnlyUsername)
	fmt.Printf("Password:  in %s\n", password)
	fmt.Printf("Network:   %s, %s, gateway and DNS %s\n", vspheretest.Network, o.Address.Masked(), o.Address.Addr())
	fmt.Printf("Ctrl-C removes all VMs. `kill -USR1 %d` renews vCenter's certificate.\n", os.Getpid())
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-renew:
			fingerprint, err := lab.VCenter.RenewCertificate()
			if err != nil {
				return err
			}
			fmt.Println("vCenter's new fingerprint is", fingerprint)
		}
	}
}
