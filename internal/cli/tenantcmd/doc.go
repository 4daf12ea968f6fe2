// Package tenantcmd has the commands for tenants, projects, quotas and flavors.
package tenantcmd
