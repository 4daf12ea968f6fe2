package input

import (
	"fmt"
	"strings"
	"time"
)

// Month reads a month, such as 2027-01 or 2027/1, and returns its first moment in UTC.
func Month(text string) (time.Time, error) {
	month, err := time.Parse("2006-1", strings.ReplaceAll(strings.TrimSpace(text), "/", "-"))
	if err != nil {
		return time.Time{}, fmt.Errorf("must be a year and a month, such as 2027-01 (was %.40q)", text)
	}
	return month, nil
}
