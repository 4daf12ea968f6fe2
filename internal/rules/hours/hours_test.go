package hours

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var newYearsEve = time.Date(2026, 12, 31, 22, 0, 0, 0, time.UTC)

func memory(value float64, unit model.Unit) []model.QuotaLineItem {
	return []model.QuotaLineItem{{Key: "vm.memory", Value: value, Unit: unit}, {Key: "vm.cpu", Unit: model.UnitCount}}
}

func TestAdvance(t *testing.T) {
	berlin := time.FixedZone("CET", 3600)
	first := Account{Until: newYearsEve.UnixMilli()}.Advance(newYearsEve.Add(5*time.Hour).In(berlin), memory(4, model.UnitGB))

	a := first.Advance(newYearsEve, memory(100, model.UnitGB)) // another server's clock is behind
	a = a.Advance(newYearsEve.Add(7*time.Hour), memory(512, model.UnitMB))
	if got, want := fmt.Sprint(a.Months), "map[2026-12:[{vm.memory 8 GB}] 2027-01:[{vm.memory 13 GB}]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := first.Months["2027-01"][0].Value; got != 12 {
		t.Errorf("got %v hours in the earlier account, want its 12", got)
	}
}

func TestOldMonthsAreForgotten(t *testing.T) {
	a := Account{Until: newYearsEve.UnixMilli()}
	for year := 1; year <= 4; year++ {
		a = a.Advance(newYearsEve.AddDate(year, 0, 0), memory(1, model.UnitGB))
	}
	if len(a.Months) != KeptMonths+1 {
		t.Errorf("got %d months, want %d", len(a.Months), KeptMonths+1)
	}

	if a = a.Advance(newYearsEve.AddDate(7, 0, 0), nil); len(a.Months) > 0 {
		t.Errorf("got %v, want no months", a.Months)
	}
}

func TestNamesStayText(t *testing.T) {
	file := CSV([]model.UsageHours{{Month: "2027-01", TenantName: `=cmd("x")`, ProjectName: "TRUE", ProjectID: "1e5", Key: "vm", Unit: "COUNT", Hours: 1e21}})
	want := `"2027-01","'=cmd(""x"")","TRUE","1e5","vm","COUNT",1000000000000000000000`
	if got := strings.Split(string(file), "\r\n")[1]; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
