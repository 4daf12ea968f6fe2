package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime/pprof"
	"syscall"
)

// startProfiles writes a CPU profile and a heap profile for each phase, until stop is called.
// SIGUSR1 starts the next phase. It does nothing if prefix is empty.
func startProfiles(prefix string) (stop func() error) {
	if prefix == "" {
		return func() error { return nil }
	}
	next, result := make(chan os.Signal, 1), make(chan error)
	signal.Notify(next, syscall.SIGUSR1)
	go func() {
		var err error
		for phase, more := 0, true; more && err == nil; phase++ {
			err = profile(fmt.Sprintf("%s-%d-%d", prefix, os.Getpid(), phase), func() { _, more = <-next })
		}
		result <- err
	}()
	return func() error {
		signal.Stop(next)
		close(next)
		return <-result
	}
}

func profile(name string, wait func()) (err error) {
	cpu, err1 := os.Create(name + ".cpu")
	heap, err2 := os.Create(name + ".heap")
	defer func() { err = errors.Join(err, cpu.Close(), heap.Close()) }()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if err := pprof.StartCPUProfile(cpu); err != nil {
		return err
	}
	wait()
	pprof.StopCPUProfile()
	return pprof.WriteHeapProfile(heap)
}
