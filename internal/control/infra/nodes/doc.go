// Package nodes serves the agents inside cluster nodes: it registers them, gives them
// their plans, and records what they report.
package nodes
