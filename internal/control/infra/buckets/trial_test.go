package buckets_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

func TestTrialOfTheBucket(t *testing.T) {
	w, s3 := controltest.New(t, nil), s3test.Start(t)
	service := w.Step().Buckets
	expect := func(want string) {
		t.Helper()
		report, err := service.CheckBackupStorage(t.Context())

		var got []string
		for _, f := range report.Findings {
			got = append(got, f.Check+" "+string(f.Severity))
			if strings.Contains(f.Message+f.Action, s3.Spec.SecretKey) {
				t.Errorf("got the secret key in %+v", f)
			}
		}
		if err != nil || strings.Join(got, ", ") != want {
			t.Errorf("got %+v, %v; want %s", report.Findings, err, want)
		}
	}

	_, err := service.CheckBackupStorage(t.Context())
	_ = controltest.Refused(t, err, model.CodeStateError)

	w.Done(service.SetBackupStorage(t.Context(), s3.Spec))
	expect("list OK, write OK, parts OK, delete OK, owner OK")
	if got := s3.Keys(t, ""); !slices.Equal(got, []string{"pleiad.json"}) {
		t.Errorf("got the keys %q, want only the marker", got)
	}

	s3.Remove(t, "pleiad.json")
	expect("list OK, write OK, parts OK, delete OK, owner ERROR")

	s3.KeepVersions(t, 0)
	if task := w.Finished(service.SetBackupStorage(t.Context(), s3.Spec)); len(task.Steps[0].Warnings) != 1 {
		t.Errorf("got %+v, want a warning about versions", task.Steps[0])
	}
	expect("list OK, write OK, parts OK, delete OK, versions WARNING, owner OK")

	s3.KeepVersions(t, 30)
	expect("list OK, write OK, parts OK, delete OK, owner OK")

	s3.RefuseParts()
	expect("list OK, write OK, parts ERROR, delete OK")

	s3.Break()
	expect("list ERROR")
}
