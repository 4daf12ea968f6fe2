package node

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/internal/model"
)

// openTerminal returns both ends of a new pseudo-terminal. The caller closes them, also after an error.
func openTerminal(size model.ConsoleSize) (ours, theirs streams, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("open a terminal: %w", err)
		}
	}()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return ours, theirs, err
	}
	ours = streams{master, master, master}
	var number uint32
	err = control(master, func(fd int) (err error) {
		if number, err = unix.IoctlGetUint32(fd, unix.TIOCGPTN); err != nil {
			return err
		}
		return unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
	})
	if err != nil {
		return ours, theirs, err
	}
	device, err := os.OpenFile("/dev/pts/"+strconv.Itoa(int(number)), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return ours, theirs, err
	}
	return ours, streams{device, device, device}, resizeTerminal(master, size)
}

func resizeTerminal(master *os.File, size model.ConsoleSize) error {
	return control(master, func(fd int) error {
		return unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Col: size.Cols, Row: size.Rows})
	})
}

// control avoids File.Fd, after which neither Close nor a deadline would interrupt a read.
func control(f *os.File, use func(fd int) error) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var failure error
	err = raw.Control(func(fd uintptr) { failure = use(int(fd)) })
	return errors.Join(err, failure)
}
