package quota

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// photonCharges has flavors with keys of their own, as Photon's users write them.
func photonCharges(t testing.TB) Charges {
	return ChargesOf([]*model.Flavor{
		{Kind: model.FlavorVM, Name: "Core-100", Cost: lines(t, "vm.cpu 1 COUNT, vm.memory 2 GB, vm.cost 1 COUNT, gpu.memory 8 GB")},
		{Kind: model.FlavorPersistentDisk, Name: "nfs", Cost: lines(t, "storage.NFS 1 COUNT")},
	})
}

func textOf(lines []model.QuotaLineItem) string {
	parts := make([]string, len(lines))
	for i, l := range lines {
		parts[i] = fmt.Sprint(l.Key, " ", l.Value, " ", l.Unit)
	}
	return strings.Join(parts, ", ")
}

func TestAcceptSpellsKnownKeys(t *testing.T) {
	for given, want := range map[string]string{
		"VM.CPU 1 COUNT, VM.Memory 1 GB": "vm.cpu 1 COUNT, vm.memory 1 GB",
		"Floating-IP 2 COUNT":            "floating-ip 2 COUNT",
		"storage.nfs 2 COUNT":            "storage.NFS 2 COUNT",
		"VM.Flavor.core-100 2 COUNT":     "vm.flavor.Core-100 2 COUNT",
		"VM.FLAVOR.Later 2 COUNT":        "vm.flavor.Later 2 COUNT",

		"vm.cost 9 COUNT, ephemeral-disk.cost 9 COUNT, persistent-disk.iops 9 COUNT, vm.gpu 1 COUNT": "",
		"sdn.floatingip.size 4 COUNT, storage.VSAN 1 COUNT, gpus 2 COUNT, gpu.memory 16 GB":          "",
		"vm.memory 2 GB, memory 1 GB": "",
	} {
		if want == "" {
			want = given
		}
		got, err := photonCharges(t).Accept("limits", lines(t, given), nil, nil)
		if err != nil || textOf(got) != want {
			t.Errorf("%s: got %s, %v; want %s", given, textOf(got), err, want)
		}
	}
}

func TestAcceptRefuses(t *testing.T) {
	for given, want := range map[string]string{
		"cpu 1 COUNT":                    `limits[0] (cpu) is not a known key; did you mean "vm.cpu"?`,
		"vm 1 COUNT, Memory 1 GB":        `limits[1] (Memory) is not a known key; did you mean "vm.memory"?`,
		"floating-ips 2 COUNT":           `did you mean "floating-ip"?`,
		"floating_ip 2 COUNT":            `did you mean "floating-ip"?`,
		"vm-cpu 2 COUNT":                 `did you mean "vm.cpu"?`,
		"vm.cpus 2 COUNT":                `did you mean "vm.cpu"?`,
		"vm.memroy 2 GB":                 `did you mean "vm.memory"?`,
		"persistent-disk.capcity 2 GB":   `did you mean "persistent-disk.capacity"?`,
		"persistant-disk.capacity 2 GB":  `did you mean "persistent-disk.capacity"?`,
		"vm.flavour.small 2 COUNT":       `did you mean "vm.flavor.small"?`,
		"floating-ip 2 GB":               "limits[0] (floating-ip) must have a unit of COUNT (was GB)",
		"image.capacity 5 COUNT":         "must have a unit of GB, MB, KB or B (was COUNT)",
		"VM.Count 5 GB":                  "(vm.count) must have a unit of COUNT",
		"gpu.memory 5 COUNT":             "must have a unit of GB",
		"vm.cpu 1 COUNT, VM.CPU 2 COUNT": "repeats a key",
	} {
		if _, err := photonCharges(t).Accept("limits", lines(t, given), nil, nil); code(err) != model.CodeInvalidEntity || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want InvalidEntity with %q", given, err, want)
		}
	}
}

func TestAcceptLimitsTheNumberOfKeys(t *testing.T) {
	var many []model.QuotaLineItem
	for i := range MaxLines + 1 {
		many = append(many, model.QuotaLineItem{Key: fmt.Sprint("own.", i), Unit: "count"})
	}
	if _, err := (Charges{}).Accept("limits", many, many[1:], nil); code(err) != model.CodeInvalidEntity {
		t.Errorf("one key more: got %v, want InvalidEntity", err)
	}
	if _, err := (Charges{}).Accept("limits", many, many, nil); err != nil {
		t.Errorf("as many keys as before: got %v, want no error", err)
	}
}

func TestWarnings(t *testing.T) {
	check := func(given string, got []model.Error, want string) {
		t.Helper()
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0].Message+"; "+got[0].Action, want)) {
			t.Errorf("%s: got warnings %v, want %q", given, got, want)
		}
	}
	for given, want := range map[string]string{
		"vm.cpu 1 COUNT, image.count 1 COUNT, vm.cost 1 COUNT, vm.flavor.Core-100 1 COUNT": "",

		"VM.CPU 1 COUNT":            "the limit VM.CPU has no effect, because nothing charges this key; replace it with vm.cpu",
		"floating-ips 1 COUNT":      "replace it with floating-ip",
		"floating-ip 1 GB":          "every request that needs it fails; set it again with a unit of COUNT",
		"vm.flavor.Core-10 1 COUNT": "replace it with vm.flavor.Core-100, or create a flavor",
		"licenses 1 COUNT":          "remove it, or create a flavor that charges it",
		"subdivide.percent 1 COUNT": "only for creating and changing projects",
	} {
		check(given, photonCharges(t).LimitWarnings(lines(t, given)), want)
		if want != "" && Plain(lines(t, given)) {
			t.Errorf("%s: got plain limits, want them to need a check", given)
		}
	}
	for given, want := range map[string]string{
		"ephemeral-disk.cost 1 COUNT, storage.NFS 1 COUNT, vm.flavor.Big 1 COUNT": "",

		"Persistent-Disk 1 COUNT": "does not count against limits on persistent-disk",
		"floating-ips 1 COUNT":    "does not count against limits on floating-ip",
		"vm.count 1 GB":           "a unit of COUNT",
	} {
		check(given, CostWarnings(lines(t, given)), want)
	}
}

func TestTriplesAsPeopleTypeThem(t *testing.T) {
	for given, want := range map[string]string{
		"vm.memory 8GB": "vm.memory 8 GB", "vm.memory 8Gi": "vm.memory 8 GB", "vm.memory 8 GiB": "vm.memory 8 GB",
		"vm.memory 8 G": "vm.memory 8 GB", "vm.memory 1 TB": "vm.memory 1024 GB", "vm.memory 0.1gb": "vm.memory 0.1 GB",
		"vm.memory\u00a0512\u00a0Mi": "vm.memory 512 MB", "vm.memory=8GB,vm.cpu=010,": "vm.memory 8 GB, vm.cpu 10 COUNT",
	} {
		if got, err := ParseTriples("--cost", given); err != nil || textOf(got) != want {
			t.Errorf("%q: got %s, %v; want %s", given, textOf(got), err, want)
		}
	}
	for given, want := range map[string]string{
		"vm.cpu 1 COUNT, vm.memory 1,5 GB": `--cost: "1,5" has a comma`,
		"vm.memory 1,024 MB":               `"1,024" has a comma`,
		"vm.memory 8":                      "--cost[0] (vm.memory) has no unit",
		"vm.cpu 500m":                      "must have a unit of COUNT",
	} {
		if _, err := ParseTriples("--cost", given); code(err) != model.CodeInvalidEntity || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want InvalidEntity with %q", given, err, want)
		}
	}
}

// Any case of a built-in key, with any spelling of its unit, is the same limit.
func TestSpellingsOfALimitAgree(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	for range 2_000 {
		key, value := pick(builtInKeys...), r.IntN(100)
		unit := pick("", "count")
		if isBytes(builtIn[key]) {
			unit = pick("g", "gi", "gb", "gib")
		}
		text := []byte(fmt.Sprint(pick("", " "), key, pick(" ", "\t", "=", ": "), value, pick("", " "), unit, pick("", ",", "\r\n")))
		for i := range text {
			text[i] = pick(string(text[i]), strings.ToUpper(string(text[i])))[0]
		}
		got, err := (Charges{}).Accept("limits", lines(t, string(text)), nil, nil)
		if want := fmt.Sprint(key, " ", value, " ", builtIn[key]); err != nil || textOf(got) != want {
			t.Fatalf("%q: got %s, %v; want %s", text, textOf(got), err, want)
		}
	}
}

// FuzzAccept checks that accepted lines are accepted again unchanged, and need no correction.
func FuzzAccept(f *testing.F) {
	for _, key := range []string{"VM.CPU", "cpu", "vm.flavor.", "VM.Flavour.x", "storage.nfs", "floating-ip", "ü"} {
		f.Add(key, "GiB")
		f.Add(key, "count")
	}
	charges := photonCharges(f)
	f.Fuzz(func(t *testing.T, key, unit string) {
		got, err := charges.Accept("limits", []model.QuotaLineItem{{Key: key, Value: 1, Unit: model.Unit(unit)}}, nil, nil)
		if err != nil {
			if code(err) != model.CodeInvalidEntity || !strings.HasPrefix(model.AsError(err).Message, "limits[0]") {
				t.Fatalf("got %v, want an InvalidEntity that names the line", err)
			}
			return
		}
		if again, err := charges.Accept("limits", got, nil, nil); err != nil || !slices.Equal(got, again) || len(CostWarnings(got)) > 0 {
			t.Fatalf("got %v, %v and warnings %v; want %v again", again, err, CostWarnings(got), got)
		}
	})
}
