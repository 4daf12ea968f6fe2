package hours

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// CSV returns rows as a file for spreadsheets. Only the hours are without quotes, by which a reader can tell a number from
// a name that looks like one. Package csv cannot write that.
func CSV(rows []model.UsageHours) []byte {
	var out bytes.Buffer
	out.WriteString("month,tenant,project,project_id,key,unit,hours\r\n")

	for _, r := range rows {
		for _, field := range []string{r.Month, r.TenantName, r.ProjectName, r.ProjectID, r.Key, string(r.Unit)} {
			out.WriteString(asText(field) + ",")
		}
		out.WriteString(strconv.FormatFloat(r.Hours, 'f', -1, 64) + "\r\n")
	}
	return out.Bytes()
}

// asText quotes a field. An apostrophe keeps a spreadsheet from running one that begins like a formula.
func asText(field string) string {
	if strings.IndexAny(field, "=+-@\t\r\n") == 0 {
		field = "'" + field
	}
	return `"` + strings.ReplaceAll(field, `"`, `""`) + `"`
}
