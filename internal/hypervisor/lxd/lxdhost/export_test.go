package lxdhost

// Internals for tests, which cannot be in this package because they use lxdtest, and
// lxdtest imports this package.
var (
	AllowBridge = allowBridge
	RemoveRules = removeRules
	MountsUnder = mountsUnder
	OtherUsers  = otherUsers
)

// MachineDir is the registry's directory.
const MachineDir = machineDir

// Validate checks the configuration.
func (c Config) Validate() error { return c.validate() }
