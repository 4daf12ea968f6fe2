// Package kit has what all commands share: the session with its context file, connection, prompter and printer, the registry
// of commands, and Resource, which gives a noun its commands list, show and delete. It also knows tenants, projects and tasks,
// because every command works within the first two and waits for the third.
package kit
