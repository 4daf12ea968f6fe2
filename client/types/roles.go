// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

// Setting returns the setting with this name, or one that stands for such a parameter, or nil.
func (k ClusterKind) Setting(name string) *ClusterSetting {
	for i := range k.Settings {
		if k.Settings[i].Name == name {
			return &k.Settings[i]
		}
	}
	if p := k.Parameter(name); p != nil {
		return new(p.AsSetting())
	}
	return nil
}
