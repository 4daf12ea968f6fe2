// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// ConsoleMode says what a console is connected to.
type ConsoleMode string

// Values of ConsoleMode.
const (
	ConsoleShell  ConsoleMode = "shell"  // a root shell
	ConsoleSerial ConsoleMode = "serial" // the serial port, where the guest may ask for a password
	ConsoleLog    ConsoleMode = "log"    // the output of the serial port; input is ignored
)

// ConsoleSize is the size of a terminal in characters.
type ConsoleSize struct {
	Cols uint16 `json:"cols"`
	Rows uint16 `json:"rows"`
}

// ConsoleMessage tells the user that a console is open, or how it has ended.
type ConsoleMessage struct {
	// Values: shell, serial, log.
	Mode  ConsoleMode `json:"mode,omitempty"`
	Error *Error      `json:"error,omitempty"`
	// Standard error of a node's command that has no terminal.
	Stderr []byte `json:"stderr,omitempty"`
	// Exit code of a node's shell or command. It is in the last message.
	ExitCode *int `json:"exitCode,omitempty"`
}
