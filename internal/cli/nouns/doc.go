// Package nouns declares how the objects that several groups of commands name are listed, shown and found.
package nouns
