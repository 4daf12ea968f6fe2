// Package simulation looks for faults that appear when operations meet on one cluster.
//
// It runs the real controller and the shipped kinds one move at a time, on a store in memory, with simulated
// hosts and a clock of its own. A model of the nodes' software keeps a quorum, a primary and the data on each
// disk. A script of requests, faults and pauses drives a run, and rules are checked after each move. The same
// script always gives the same run. docs/develop/simulation.md describes the scripts and the rules.
package simulation
