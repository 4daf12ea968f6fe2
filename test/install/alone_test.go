package install

import (
	"path/filepath"
	"strings"
	"testing"
)

// testPackageAlone gets from the package to psql, without a toolchain and without the images of a release.
func testPackageAlone(t *testing.T, trixie string) {
	deb, dir := buildDeb(t), t.TempDir()
	debian12, debian13 := filepath.Join(dir, "bookworm"), filepath.Join(dir, "trixie")
	run(t, "./debian.sh", debian12, "bookworm")
	run(t, "cp", "--archive", trixie, debian13)
	for _, system := range []string{debian12, debian13} {
		run(t, "install", deb, filepath.Join(system, "srv/pleiad.deb"))
		run(t, "./online.sh", system, "apt-get update; apt-get install --yes /srv/pleiad.deb postgresql-client")
		expect(t, run(t, "./online.sh", system, "command -v go || command -v gcc || echo none"), "^none$")
		t.Log(run(t, "./online.sh", system, "pleiad image build postgresql --file /srv/postgresql.tar --cache-dir /srv/cache; rm -r /srv/cache"))
	}

	m := newMachine(t, debian13)
	m.run("systemctl restart pleiad") // it has started before the machine got its address
	setup := strings.Replace(m.prepare(), "kubernetes.tar", "postgresql.tar", 1)
	t.Log(m.asUser("sudo " + setup + " --cluster db"))
	expect(t, m.asUser(`eval "$(pleiad cluster env db)"; psql -Atc "SELECT 6 * 7"`), "^42$")
}
