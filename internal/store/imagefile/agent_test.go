package imagefile

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"
)

func TestCheckAgent(t *testing.T) {
	const makeDisk = `mkdir root; touch "root/$1"
		mkfs.ext4 -q -E offset=9437184 -d root raw 8M >&2
		qemu-img convert -O qcow2 $2 raw disk
		cat disk`
	for name, tt := range map[string]struct{ file, options, refusal string }{
		"uncompressed":         {agentUnit, "", ""},
		"zlib":                 {agentUnit, "-c", ""},
		"zstd":                 {agentUnit, "-c -o compression_type=zstd", ""},
		"no agent":             {"ssh.service", "", "does not contain the Pleiad agent"},
		"no agent, compressed": {"ssh.service", "-c -o compression_type=zstd", "does not contain the Pleiad agent"},
		"data file":            {agentUnit, "-o data_file=data", "external data file"},
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", makeDisk, "sh", tt.file, tt.options)
		cmd.Dir, cmd.Stderr = t.TempDir(), t.Output()
		disk, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		err = CheckAgent(bytes.NewReader(disk), int64(len(disk)))
		if (err == nil) != (tt.refusal == "") || err != nil && !strings.Contains(err.Error(), tt.refusal) {
			t.Errorf("%s: got error %v, want %q", name, err, tt.refusal)
		}
	}
}
