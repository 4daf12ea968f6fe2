package workstation

import "testing"

func TestCheckVariable(t *testing.T) {
	for name, want := range map[string]bool{
		"NOMAD_ADDR": true, "PGSSLKEY": true, "DOCKER_CERT_PATH": true, "SPARK_CONF_DIR": true,
		"": false, "A B": false, "A\nB": false, "PATH": false, "path": false, "LD_PRELOAD": false, "BASH_ENV": false,
		"PROMPT_COMMAND": false, "PLEIAD_TARGET": false, "https_proxy": false,
	} {
		if err := CheckVariable(name); (err == nil) != want {
			t.Errorf("%q: got %v, want allowed=%t", name, err, want)
		}
	}
}

func TestCheckFileName(t *testing.T) {
	for name, want := range map[string]bool{
		"ca.pem": true, "spark-defaults.conf": true, "config": true,
		"": false, "..": false, ".profile": false, "a/b": false, `a\b`: false, "C:a": false, "nul.txt": false,
	} {
		if err := CheckFileName(name); (err == nil) != want {
			t.Errorf("%q: got %v, want allowed=%t", name, err, want)
		}
	}
}
