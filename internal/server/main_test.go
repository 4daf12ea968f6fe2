package server

import (
	"flag"
	"log"
	"runtime"
	"strconv"
	"testing"
)

// TestMain runs at most one test for each core. Each test has whole servers, and with more of them
// the race detector slows them down until their requests to the store time out.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", strconv.Itoa(min(runtime.NumCPU(), runtime.GOMAXPROCS(0)))); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
