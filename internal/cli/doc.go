// Package cli is the command line: commands of a noun and a verb, compatible with
// the commands and flags of Photon Controller's CLI.
//
// New builds the tree of commands. Run executes one command line and
// returns its exit code. All commands share a session: the context file, the
// connection to the server, a prompter and a printer. Each noun is declared as a
// resource, which provides the list, show and delete commands. A noun's file
// contains only what is special about it.
//
// Results go to standard output. Questions, progress and errors go to standard
// error, so that results can be piped. Secrets are read from a prompt without echo
// or from a file. They are written only to the context file, which only its owner can read.
//
// A command tree serves one command line and is not safe for concurrent use.
package cli
