// Command init is the only program of the tests' node. It writes to /console what the conformance tests look for.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

func main() {
	userData, err := os.ReadFile("/etc/pleiad/user-data")
	text := fmt.Sprintln(string(userData), err, "as process", os.Getpid())
	disks, _ := filepath.Glob("/mnt/*")
	for _, dir := range disks {
		visits, _ := os.ReadFile(dir + "/visits")
		text += fmt.Sprintln("disk", dir, "seen", len(visits), "times before", os.WriteFile(dir+"/visits", append(visits, '.'), 0o600))
	}
	if err := os.WriteFile("/console", []byte(text), 0o600); err != nil {
		panic(err)
	}
	<-time.After(time.Hour)
}
