package idptest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// Recipes returns the YAML blocks of a page of the manual, by the heading of their section.
func Recipes(t testing.TB, page string) map[string][]string {
	text, err := os.ReadFile(page)
	check(t, err)
	recipes := map[string][]string{}
	for section := range strings.SplitSeq(string(text), "\n## ") {
		heading, _, _ := strings.Cut(section, "\n")
		for _, block := range yamlBlock.FindAllStringSubmatch(section, -1) {
			recipes[heading] = append(recipes[heading], block[1])
		}
	}
	return recipes
}
