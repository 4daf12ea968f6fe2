// Package kindcmd has the commands that show, write, check and try kinds.
package kindcmd
