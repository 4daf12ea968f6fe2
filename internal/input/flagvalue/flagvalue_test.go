package flagvalue

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestLenient(t *testing.T) {
	for _, tt := range []struct{ flag, text, want, says string }{
		{flag: "count", text: "010", want: "10"},
		{flag: "count", text: "08", want: "8"},
		{flag: "count", text: "2GB", says: "not a number"},
		{flag: "port", text: "70000", says: "70000 is out of range"},
		{flag: "size", text: "20GB", want: "20"},
		{flag: "size", text: "1 TB", want: "1024"},
		{flag: "size", text: "1500MB", says: "use 2GB"},
		{flag: "ttl", text: "30d", want: "720h0m0s"},
		{flag: "factor", text: "1,5", says: "comma"},
		{flag: "names", text: "ingress, metrics,\r\nlogs", want: "[ingress,metrics,logs]"},
		{flag: "names", text: "", want: "[]"},
		{flag: "text", text: " 010 ", want: " 010 "},
	} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		flags.Int("count", 1, "")
		flags.Uint16("port", 0, "")
		flags.Int("size", 0, "size in `GB`")
		flags.Duration("ttl", 0, "")
		flags.Float64("factor", 0, "")
		flags.StringSlice("names", []string{"default"}, "")
		flags.String("text", "", "")
		f := flags.Lookup(tt.flag)
		switch err := Lenient(f).Set(tt.text); {
		case tt.says != "" && (err == nil || !strings.Contains(err.Error(), tt.says)):
			t.Errorf("--%s %q: got %v, want an error with %q", tt.flag, tt.text, err, tt.says)
		case tt.says == "" && (err != nil || f.Value.String() != tt.want):
			t.Errorf("--%s %q: got %s and %v, want %s", tt.flag, tt.text, f.Value, err, tt.want)
		}
	}
}
