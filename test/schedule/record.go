package main

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	recordFile   = "test/passed.tsv"
	recordHeader = "part\tdate\tcommit\tminutes\tsystem\tfiles\n"
)

// pass is the latest whole run of a part that has passed.
type pass struct {
	date    time.Time
	commit  string
	minutes int
	system  string
	// files is the digest of the part's files when the run began.
	files string
}

// record has the passes by the names of their parts.
type record map[string]pass

func parseRecord(data []byte) (record, error) {
	r := record{}
	for i, line := range strings.Split(string(data), "\n") {
		if i == 0 || strings.TrimSpace(line) == "" {
			continue
		}

		name, p, ok := parsePass(line)
		if !ok {
			return nil, fmt.Errorf("%s:%d: got %q, want the columns of the first line; delete this line", recordFile, i+1, line)
		}

		// A merge may keep the lines of both sides.
		if !p.date.Before(r[name].date) {
			r[name] = p
		}
	}

	return r, nil
}

func parsePass(line string) (name string, p pass, ok bool) {
	fields := strings.Split(strings.TrimSpace(line), "\t")
	if len(fields) != 6 {
		return "", pass{}, false
	}

	date, dateErr := time.Parse(time.DateOnly, fields[1])
	minutes, minutesErr := strconv.Atoi(fields[3])
	p = pass{date: date, commit: fields[2], minutes: minutes, system: fields[4], files: fields[5]}

	return fields[0], p, dateErr == nil && minutesErr == nil
}

// format leaves out the parts that the table no longer has.
func (r record) format(parts []part) []byte {
	text := bytes.NewBufferString(recordHeader)
	for _, part := range parts {
		if p, ok := r[part.name]; ok {
			fmt.Fprintf(text, "%s\t%s\t%s\t%d\t%s\t%s\n", part.name, p.date.Format(time.DateOnly), p.commit, p.minutes, p.system, p.files)
		}
	}

	return text.Bytes()
}
