package endpoints

import (
	"strconv"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

func TestChoose(t *testing.T) {
	const recent, lost = 5 * time.Second, time.Minute
	for name, c := range map[string]struct {
		all  []candidate
		want string
	}{
		"no node serves yet":         {[]candidate{{}, {}}, ""},
		"the first node that serves": {[]candidate{{}, {serves: true}}, "1"},
		"the address stays":          {[]candidate{{serves: true}, {serves: true, receives: true, silence: recent}}, "1"},
		"its check fails":            {[]candidate{{receives: true}, {serves: true, silence: recent}, {serves: true}}, "2"},
		"it is silent":               {[]candidate{{serves: true, receives: true, silence: lost}, {serves: true}}, "1"},
		"the server hears no node":   {[]candidate{{serves: true, silence: lost}, {serves: true, receives: true, silence: 2 * lost}}, "1"},
		"no replica is promoted yet": {[]candidate{{}, {serves: true, receives: true, silence: lost}}, "1"},
	} {
		for i := range c.all {
			c.all[i].vm = &model.VM{Meta: model.Meta{Name: strconv.Itoa(i)}}
		}
		got := ""
		if chosen, found := choose(c.all); found {
			got = chosen.vm.Name
		}
		if got != c.want {
			t.Errorf("%s: got node %q, want %q", name, got, c.want)
		}
	}
}
