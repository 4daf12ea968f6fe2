package privatefile

import (
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"
)

func TestOthersHaveNoAccess(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	if err := Write(path, []byte("secret")); err != nil {
		t.Fatal(err)
	}
	got, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		t.Fatal(err)
	}
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		t.Fatal(err)
	}
	want, err := windows.SecurityDescriptorFromString("D:(A;;FA;;;" + user.User.Sid.String() + ")")
	if err != nil {
		t.Fatal(err)
	}
	_, gotEntries, _ := strings.Cut(got.String(), "(")
	if _, wantEntries, _ := strings.Cut(want.String(), "("); gotEntries != wantEntries {
		t.Errorf("got %s, want the entries of %s", got, want)
	}
}
