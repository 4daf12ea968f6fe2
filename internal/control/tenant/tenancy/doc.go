// Package tenancy carries out operations on tenants, their resource tickets and
// projects, and on flavors.
package tenancy
