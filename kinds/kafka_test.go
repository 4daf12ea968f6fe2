package kinds

import (
	"os"
	"os/exec"
	"testing"
)

func TestKafkaPlacesPartitions(t *testing.T) {
	command := exec.CommandContext(t.Context(), "python3", "-B", "kafka/test/placement.py")
	command.Env = append(os.Environ(), "PYTHONPATH=kafka/files/usr/local/lib/kafka")

	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
