package driverkit

// GPUVendor returns the maker of a PCI device if it is a GPU or another accelerator, or else "". The
// class has 24 bits. The display chips of management controllers do not count.
func GPUVendor(class, vendor int64) string {
	const display, accelerator = 0x03, 0x12
	if class>>16 != display && class>>16 != accelerator {
		return ""
	}
	return map[int64]string{0x10de: "NVIDIA", 0x1002: "AMD", 0x8086: "Intel"}[vendor]
}
