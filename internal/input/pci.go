package input

import (
	"fmt"
	"strconv"
	"strings"
)

// PCIID reads the vendor and the model of a PCI device, and spells them like 10de:20b5.
func PCIID(text string) (string, error) {
	bare := strings.ToLower(strings.Trim(strings.TrimSpace(text), "[]"))
	if strings.Contains(bare, ":") && strings.Contains(bare, ".") {
		return "", fmt.Errorf("%s is the address of a device, not its ID such as 10de:20b5", quote(text))
	}
	parts := strings.Split(strings.ReplaceAll(bare, "-", ":"), ":")
	valid := len(parts) == 2
	for i, part := range parts {
		parts[i] = strings.TrimPrefix(strings.TrimSpace(part), "0x")
		_, err := strconv.ParseUint(parts[i], 16, 16)
		valid = valid && err == nil && len(parts[i]) == 4
	}
	if !valid {
		return "", fmt.Errorf("%s is not a PCI ID such as 10de:20b5", quote(text))
	}
	return strings.Join(parts, ":"), nil
}
