package model_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

var tuned = model.ClusterKind{
	Settings: []model.ClusterSetting{{Name: "cacheMb", Type: "integer"}, {Name: "maxMemory", Type: "string"}},
	Parameters: []model.ClusterParameter{
		{Name: "cache", Type: "integer", Unit: "8kB", Setting: "cacheMb"},
		{Name: "maxmemory", Type: "integer", Unit: "B", Maximum: new(1e12), Setting: "maxMemory"},
		{Name: "timeout", Type: "integer", Unit: "ms", Minimum: -1},
		{Name: "cost", Type: "real", Maximum: new(10.0)},
		{Name: "jit", Type: "boolean"},
		{Name: "level", Type: "string", Choices: []string{"read committed", "repeatable read"}},
		{Name: "libraries", Type: "list", Choices: []string{"a", "b"}},
		{Name: "events", Type: "string", Pattern: "[KEx]*"},
		{Name: "Path", Type: "string"},
	},
}

func TestParametersAreRead(t *testing.T) {
	for given, want := range map[string]string{
		"timeout=5min": "300000", "timeout=-1": "-1", "timeout= '0.5 s' ": "500", "cache=1GB": "131072", "cost=1.10": "1.1",
		"jit=OFF": "no", "level=Read_Committed": "read committed", "libraries=b, A": "b,a", "events=''": "",
		`Path="$user", "it's" # all`: `"$user", "it's" # all`, "Path='it''s'": "it's",

		"timeout=-2":     `must be an integer from -1 to 2147483647, in ms (was "-2")`,
		"timeout=5MB":    `must be an integer from -1 to 2147483647, in ms (was "5MB")`,
		"cache=12kB":     `must be an integer from 0 to 2147483647, in 8kB (was "12kB")`,
		"cost=NaN":       `must be a number from 0 to 10 (was "NaN")`,
		"libraries=a,c":  `must be a list of a or b (was "a,c")`,
		"events=K x":     `must be text that matches [KEx]* (was "K x")`,
		"Path=a\nfsync=": "must be one line of at most 1024 bytes",
	} {
		name, text, _ := strings.Cut(given, "=")
		got, err := tuned.Parameter(name).Read(text)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", given, got, want)
		}
	}
}

func TestParametersThatAreSettings(t *testing.T) {
	for _, c := range []struct {
		given map[string]string
		want  string
	}{
		{map[string]string{"cache": "1GB", "path": "x"}, "map[Path:x cacheMb:1024]"},
		{map[string]string{"cache": "1GB", "cacheMb": "1024"}, "map[cacheMb:1024]"},
		{map[string]string{"cache": ""}, "map[cacheMb:]"},
		{map[string]string{"maxmemory": "1073741824"}, "map[maxMemory:1GiB]"},
		{map[string]string{"MaxMemory": "1gb"}, "map[maxMemory:1gb]"},
		{map[string]string{"cache": "1GB", "cacheMb": "512"}, "conflict"},
		{map[string]string{"maxmemory": "1gb", "maxMemory": "2gb"}, "conflict"},
		{map[string]string{"cache": "16kB"}, "whole number of MB"},
	} {
		values, err := tuned.RespellSettings(c.given)
		got := fmt.Sprint(values)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%v: got %s, want %s", c.given, got, c.want)
		}
	}
}
