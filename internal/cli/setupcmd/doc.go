// Package setupcmd has the command setup, which connects the wizard to the terminal and to this machine.
package setupcmd
