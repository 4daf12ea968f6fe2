package kindrecipe

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	lockedJar     = "org/example/db_2.13/1.0/db_2.13-1.0.jar"
	lockedPackage = "https://conda.example/channel/linux-64/db-server-1.0-h1_0.conda"
)

func lockFolder(key, lock string) fstest.MapFS {
	folder := makeFolder("sources: [{name: db, " + key + ": db.lock, install: /opt/db}]")
	folder["db.lock"] = &fstest.MapFile{Data: []byte(lock)}

	return folder
}

func TestLocksAsToolsWriteThem(t *testing.T) {
	const jar, conda = "maven org.example/db_2.13 1.0", "conda db-server 1.0"
	for _, c := range []struct{ key, lock, url, want string }{
		{"maven", dbSum + "  ./" + lockedJar + "\n", "https://repo.maven.apache.org/maven2/" + lockedJar, jar},
		{"maven", "\ufeff" + strings.ToUpper(dbSum) + " *" + strings.ReplaceAll(lockedJar, "/", `\`) + "\r\n", "/maven2/" + lockedJar, jar},
		{"conda", "List of packages in environment: \"/tmp/db\"\n\n" + lockedPackage + "#" + dbSum, lockedPackage, conda},
		{"conda", "# platform: linux-64\n@EXPLICIT\n" + lockedPackage + "#sha256:" + dbSum + "\n", lockedPackage, conda},
	} {
		r, err := Load(lockFolder(c.key, c.lock))
		if err != nil || len(r.Locked()) != 1 {
			t.Fatalf("%q: got %v, want one file", c.lock, err)
		}

		got := r.Locked()[0]
		named := strings.Join([]string{got.Package.Type, got.Package.Name, got.Package.Version}, " ")
		if !strings.HasSuffix(got.URL, c.url) || got.SHA256 != dbSum || named != c.want {
			t.Errorf("%q: got %+v, want %s at %s", c.lock, got, c.want, c.url)
		}
	}
}

func TestBadLocksNameTheirLine(t *testing.T) {
	jar := dbSum + "  " + lockedJar + "\n"
	for _, c := range []struct{ key, lock, want string }{
		{"maven", "\n", "db.lock:1: the file lists nothing"},
		{"maven", jar + "org.example:db:1.0", "db.lock:2: want what sha256sum prints"},
		{"maven", dbSum + "  org/../../db/1.0/db-1.0.jar", "db.lock:1: want what sha256sum prints"},
		{"maven", dbSum + "  org/db/1.0/maven-metadata.xml", "db.lock:1: maven-metadata.xml is not a file of db 1.0"},
		{"maven", jar + strings.ReplaceAll(jar, "1.0", "2.0"), "db.lock:2: db_2.13-2.0.jar collides"},
		{"maven", jar + strings.ReplaceAll(jar, "example", "other"), "db.lock:2: db_2.13-1.0.jar collides"},
		{"conda", jar, "db.lock:1: want the address of a conda package"},
		{"conda", strings.Replace(lockedPackage, "channel", "..", 1) + "#" + dbSum, "db.lock:1: want the address of a conda package"},
		{"conda", lockedPackage + "#" + dbSum[:32], `db.lock:1: the address does not end in "#" and a SHA-256`},
		{"conda", strings.Replace(lockedPackage, "//", "//me:secret@", 1) + "#" + dbSum, "db.lock:1: the address has credentials"},
	} {
		_, err := Load(lockFolder(c.key, c.lock))
		wantError(t, err, c.want)
	}

	for keys, want := range map[string]string{
		"maven: absent, install: /opt/db":               "sources.0.maven: the file absent does not exist",
		"maven: db, conda: db, install: /opt/db":        "a source has only one of",
		"maven: db, install: {bin: /opt/db}":            "sources.0.install: want the directory",
		"maven: db, install: /opt/db, sha256: " + dbSum: "sources.0.sha256: the checksums are in db",
	} {
		_, err := Load(makeFolder("sources: [{name: db, " + keys + "}]"))
		wantError(t, err, want)
	}
}

func TestAnotherLockIsOtherSoftware(t *testing.T) {
	other := filepath.Join(t.TempDir(), "other.lock")
	if err := os.WriteFile(other, []byte(dbSum+"  "+strings.ReplaceAll(lockedJar, "1.0", "2.0")), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := Load(lockFolder("maven", dbSum+"  "+lockedJar))
	if err != nil {
		t.Fatal(err)
	}
	before := r.Sources[0].SHA256

	wantError(t, r.Apply(Changes{Sources: []string{"db=https://db.example/db.tar#sha256=" + dbSum}}), "pass a file like the folder's db.lock")

	err = r.Apply(Changes{Sources: []string{"db=" + other}})
	if s := r.Sources[0]; err != nil || s.SHA256 == before || s.Locked[0].Package.Version != "2.0" || s.Install[""] != "/opt/db" {
		t.Errorf("got %+v and %v, want version 2.0 in the same directory, with another checksum", s, err)
	}
}
