// Package shellcode reads the scripts of kinds without running them. It needs no shell, so it gives the
// same result on every system. The package is pure.
package shellcode

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Interpreter is what the first line of a script asks for.
type Interpreter struct {
	Bash bool
	// Options are arguments for the shell's command "set", such as -eu.
	Options string
}

var setOptions = regexp.MustCompile(`^(?: ?[-+](?:[aefuvxCE]*o [a-z]+|[aefuvxCE]+))*$`)

// withoutEffect are the words of a first line that choose nothing. A script never reads a profile.
var withoutEffect = []string{"-S", "-", "--", "-l", "--login", "--noprofile", "--norc"}

// InterpreterOf reads the line #! of a script. Without one, the script is for sh.
func InterpreterOf(code string) (Interpreter, error) {
	first, _, _ := strings.Cut(strings.TrimLeft(code, " \t\n"), "\n")
	command, named := strings.CutPrefix(first, "#!")
	command, _, _ = strings.Cut(command, " #")
	words := slices.DeleteFunc(strings.Fields(command), func(word string) bool {
		return path.Base(word) == "env" || slices.Contains(withoutEffect, word)
	})
	if !named || len(words) == 0 {
		return Interpreter{}, nil
	}
	program, options := path.Base(words[0]), strings.Join(words[1:], " ")
	switch {
	case !slices.Contains([]string{"sh", "dash", "bash"}, program):
		return Interpreter{}, fmt.Errorf("scripts run in sh or bash, and not in %.40s; move the program to files/usr/local/bin/, and call it by its name", program)
	case program != "bash" && (strings.Contains(options, "pipefail") || strings.Contains(options, "E")):
		return Interpreter{}, fmt.Errorf("sh does not have all options in %.40q; start the script with #!/bin/bash", options)
	case !setOptions.MatchString(options):
		return Interpreter{}, fmt.Errorf("the first line can have only options of \"set\", such as -eu (was %.40q); remove the others", options)
	}
	return Interpreter{Bash: program == "bash", Options: options}, nil
}
