package driverkit

import (
	"fmt"

	"github.com/pleiad/pleiad/internal/model"
)

// Report collects the results of an inspection.
type Report struct{ model.HostReport }

// Add records a finding.
func (r *Report) Add(check string, severity model.Severity, action, format string, args ...any) {
	r.Findings = append(r.Findings, model.Finding{Check: check, Severity: severity, Message: fmt.Sprintf(format, args...), Action: action})
}

// Fail records an error.
func (r *Report) Fail(check string, err error) {
	cause := model.AsError(err)
	r.Add(check, model.SeverityError, cause.Action, "%s", cause.Message)
}

// Offer lists the choices for a setting that has no value, unless there is nothing to choose.
func (r *Report) Offer(setting model.HostSetting, value string, values []string, required bool) {
	if value == "" && (len(values) > 1 || required && len(values) > 0) {
		r.Choices = append(r.Choices, model.HostChoice{HostSetting: setting, Values: values, Required: required})
	}
}
