// Package deployment manages the settings of the whole installation and its housekeeping:
// pruning old tasks and resealing the store with a new key.
package deployment
