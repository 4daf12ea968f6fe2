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
	_, entries, _ := strings.Cut(got.String(), "(")
	for entry := range strings.SplitSeq(entries, "(") {
		if !strings.HasSuffix(entry, ";"+user.User.Sid.String()+")") && !strings.HasSuffix(entry, ";SY)") { // Wine adds the system
			t.Errorf("got %s, want access only for %s", got, user.User.Sid)
		}
	}
}
