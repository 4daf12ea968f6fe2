package workstation

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	fileName     = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}$`)
	// deviceName matches the names that Windows reserves in every directory.
	deviceName = regexp.MustCompile(`(?i)^(con|prn|aux|nul|com\d|lpt\d)(\.|$)`)
)

// These variables decide which code the user's shell and programs load, or which servers they trust.
var (
	protectedPrefixes  = strings.Fields(`LD_ DYLD_ BASH ZSH_ FISH_ GIT_ SSH_ SUDO_ XDG_ PLEIAD_ PYTHON PERL RUBY NODE_OPTIONS NODE_PATH NODE_EXTRA_ PROMPT`)
	protectedVariables = strings.Fields(`
		PATH PATHEXT CDPATH FPATH COMSPEC PSMODULEPATH SYSTEMROOT
		HOME USERPROFILE APPDATA LOCALAPPDATA ZDOTDIR TMPDIR TEMP TMP
		SHELL SHELLOPTS ENV IFS PS0 PS1 PS2 PS3 PS4 RPS1 RPROMPT HISTFILE INPUTRC MAILPATH
		EDITOR VISUAL PAGER MANPAGER BROWSER LESSOPEN LESSCLOSE
		CLASSPATH JAVA_HOME JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS GOFLAGS
		GCONV_PATH GLIBC_TUNABLES LOCPATH OPENSSL_CONF OPENSSL_ENGINES OPENSSL_MODULES
		HTTP_PROXY HTTPS_PROXY ALL_PROXY SSL_CERT_FILE SSL_CERT_DIR SSLKEYLOGFILE`)
)

// CheckVariable refuses a variable that the settings of a cluster's client must not set. It ignores
// case, as Windows does, and because zsh ties path to PATH.
func CheckVariable(name string) error {
	upper := strings.ToUpper(name)
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(upper, prefix) }
	switch {
	case !variableName.MatchString(name):
		return fmt.Errorf("%q is not the name of a variable", name)
	case slices.Contains(protectedVariables, upper), slices.ContainsFunc(protectedPrefixes, hasPrefix):
		return fmt.Errorf("the variable %s would change how other programs start or connect", name)
	}
	return nil
}

// CheckFileName refuses a name unless it means a visible file in the given directory on all systems.
func CheckFileName(name string) error {
	if !fileName.MatchString(name) || deviceName.MatchString(name) {
		return fmt.Errorf("%q is not a plain file name, such as client.conf", name)
	}
	return nil
}
