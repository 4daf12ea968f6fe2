package etcdspace

import (
	"fmt"
	"strings"
)

// The alarms of etcd.
const (
	alarmNoSpace = "NOSPACE"
	alarmCorrupt = "CORRUPT"
)

// observed is the output of observe.sh. Percentages are 0 while there is enough room.
type observed struct {
	quota        int64 // bytes
	quotaPercent int
	diskPercent  int
	// etcdFillsDisk is set if the database takes enough of the disk that shrinking it would help.
	etcdFillsDisk bool
	alarm         string
	last          attempt
}

// attempt is the latest run of remedy.sh since the node has booted.
type attempt struct {
	// time identifies the step. It is when Remedy created it, or 0 if there was none.
	time    int64
	ended   bool
	seconds int64
	problem string
}

// parse reads these lines, of which only the first is required:
//
//	quota BYTES PERCENT
//	disk PERCENT etcd|other
//	alarm NOSPACE|CORRUPT
//	running TIME
//	ended TIME SECONDS [PROBLEM]
func parse(output string) (o observed, ok bool) {
	for line := range strings.Lines(output) {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !o.read(word, rest) {
			return observed{}, false
		}
	}
	if o.quota <= 0 {
		return observed{}, false
	}
	return o, true
}

// read takes the values from one line, and reports whether it is valid.
func (o *observed) read(word, rest string) bool {
	var err error
	switch word {
	case "quota":
		_, err = fmt.Sscan(rest, &o.quota, &o.quotaPercent)
	case "disk":
		var cause string
		_, err = fmt.Sscan(rest, &o.diskPercent, &cause)
		o.etcdFillsDisk = cause == "etcd"
	case "alarm":
		o.alarm = rest
		return rest == alarmNoSpace || rest == alarmCorrupt
	case "running":
		_, err = fmt.Sscan(rest, &o.last.time)
	case "ended":
		_, err = fmt.Sscan(rest, &o.last.time, &o.last.seconds)
		o.last.ended = true
		if words := strings.SplitN(rest, " ", 3); len(words) == 3 {
			o.last.problem = words[2]
		}
	default:
		return false
	}
	return err == nil
}
