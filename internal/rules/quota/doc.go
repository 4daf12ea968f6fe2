// Package quota calculates limits, usage and costs.
//
// Amounts are exact integers: bytes for the units B, KB, MB and GB (powers of 1024),
// thousandths for COUNT. The API and the store use float64 values with a unit
// (model.QuotaLineItem). Converting an amount with Lines and Parse does not change it, so a
// ledger never drifts. That requires that amounts do not exceed MaxBytes and MaxCount,
// above which a float64 is no longer exact. Parse rounds a value to the nearest byte or
// thousandth, but refuses a positive value that would become zero.
//
// An amount keeps its unit. Usage is shown in the unit of its limit, as in Photon
// Controller.
//
// Only keys with a limit are enforced. Usage is counted for all keys. A mistyped key would
// limit nothing, so the lines of requests must pass Charges.Accept.
//
// The package is pure: no I/O, no clock, no goroutine. Functions never change their
// arguments, so goroutines may share a Set that none of them changes.
package quota
