package manual

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/health"
)

func TestConditionsReference(t *testing.T) {
	table := Header("condition", "object", "meaning when it is not True")
	for _, c := range health.Types {
		name := "`" + c.Name + "`"
		if c.IsNote {
			name += " (note)"
		}
		table += Row(name, c.Of, c.Meaning)
	}

	CheckTable(t, "docs/reference/conditions.md", table)
}

func TestConditionsAreDeclared(t *testing.T) {
	constant := regexp.MustCompile(`(?m)^(?:const |\t)[cC]ondition\w+ += "([A-Z]\w+)"`)
	found := 0
	for _, path := range files(t) {
		isSource := strings.HasPrefix(path, "internal/") && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if !isSource {
			continue
		}

		for _, match := range constant.FindAllStringSubmatch(read(t, path), -1) {
			found++
			if !slices.ContainsFunc(health.Types, func(c health.Type) bool { return c.Name == match[1] }) {
				t.Errorf("%s has the condition %s: add it to health.Types", path, match[1])
			}
		}
	}

	if found == 0 {
		t.Error("got no constant that names a condition")
	}
}
