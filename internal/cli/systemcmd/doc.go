// Package systemcmd has the commands for the installation: its status, tasks, settings, keys, store and audit log.
package systemcmd
