package imagefile

import (
	"cmp"
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/pleiad/pleiad/internal/model"
)

var (
	accents   = regexp.MustCompile(`[\x{300}-\x{36f}]`)
	notInName = regexp.MustCompile(`[^A-Za-z0-9._-]+`)
)

// NameOf returns a valid name for an image from the name of its file: "cloud (1).img" becomes
// "cloud-1.img". A valid name stays as it is.
func NameOf(file string) string {
	if model.ValidateImageName(file) == nil {
		return file
	}
	name := notInName.ReplaceAllString(accents.ReplaceAllString(norm.NFD.String(file), ""), "-")
	name = strings.Trim(strings.ReplaceAll(name, "-.", "."), "._-")
	return cmp.Or(name[:min(len(name), model.NameLimit)], "image")
}
