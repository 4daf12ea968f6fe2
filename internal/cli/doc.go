// Package cli is the command line: commands of a noun and a verb, compatible with
// the commands and flags of Photon Controller's CLI.
//
// New builds the tree of commands. Run executes one command line and
// returns its exit code. The commands are in a package for each group of nouns, such as clustercmd.
// They build on kit, and a noun's file contains only what is special about it.
//
// Results go to standard output. Questions, progress and errors go to standard
// error, so that results can be piped. Secrets are read from a prompt without echo
// or from a file. They are written only to the context file, which only its owner can read.
//
// A command tree serves one command line and is not safe for concurrent use.
package cli
