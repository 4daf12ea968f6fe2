// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Setting returns the setting with this name, or nil.
func (k ClusterKind) Setting(name string) *ClusterSetting {
	for i := range k.Settings {
		if k.Settings[i].Name == name {
			return &k.Settings[i]
		}
	}
	return nil
}
