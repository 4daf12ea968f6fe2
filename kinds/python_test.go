package kinds

import (
	"os"
	"os/exec"
	"testing"
)

func TestKafkaPlacesPartitions(t *testing.T) { runPython(t, "kafka", "placement.py") }

func TestHadoopDecides(t *testing.T) { runPython(t, "hadoop", "decisions.py") }

// runPython runs a script in a kind's folder test/, which can import the modules of its nodes.
func runPython(t *testing.T, kind, script string) {
	t.Helper()

	command := exec.CommandContext(t.Context(), "python3", "-B", kind+"/test/"+script)
	command.Env = append(os.Environ(), "PYTHONPATH="+kind+"/files/usr/local/lib/"+kind)

	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
