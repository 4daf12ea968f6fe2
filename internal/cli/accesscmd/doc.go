// Package accesscmd has the commands for targets, logins, users, tokens and roles.
package accesscmd
