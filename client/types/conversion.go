// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// CodeNotConverted ends an upgrade whose data cannot be converted. The cluster keeps working with its previous version.
const CodeNotConverted Code = "NotConverted"
