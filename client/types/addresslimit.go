// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Address limits are texts: a percentage of a subnet's range, a number of addresses, or NoAddressLimit.
const (
	// DefaultAddressLimit is what new tenants get, unless the deployment has another setting.
	DefaultAddressLimit = "50%"
	// NoAddressLimit lets a tenant take all addresses.
	NoAddressLimit = "none"
)

// AddressLimitSpec sets how many addresses a tenant may hold in each shared subnet.
type AddressLimitSpec struct {
	// A percentage of the subnet's range, a number of addresses, or none.
	Limit string `json:"limit"`
}

// AddressUse says how many addresses a tenant holds in a subnet.
type AddressUse struct {
	SubnetID   string `json:"subnetId"`
	SubnetName string `json:"subnetName"`
	Used       int    `json:"used"`
	// Omitted if the tenant has no limit, or owns the subnet.
	Limit *int `json:"limit,omitempty"`
}
