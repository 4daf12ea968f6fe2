package api

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// A task shows the console ticket of a VM only until the ticket expires.
func TestConsoleTicketExpires(t *testing.T) {
	for age, visible := range map[time.Duration]bool{0: true, 2 * model.TicketLife: false} {
		task := model.Task{Operation: model.GetMKSTicket, EndTime: time.Now().Add(-age).UnixMilli(), ResourceProperties: "ticket"}
		if got := tasks.present(&task); (got.ResourceProperties != nil) != visible {
			t.Errorf("after %s: got %v, want visible %t", age, got.ResourceProperties, visible)
		}
	}
}
