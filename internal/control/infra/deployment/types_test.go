package deployment

import (
	"errors"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestImageOfAnotherTypeNamesItsOwn(t *testing.T) {
	err := CheckNodeImage(&model.Image{Node: &model.NodeImage{ClusterType: "postgresql"}}, model.Kubernetes)
	if refusal, ok := errors.AsType[*model.Error](err); !ok || !strings.Contains(refusal.Action, "type POSTGRESQL") {
		t.Errorf("got %#v, want the advice to use it for PostgreSQL", err)
	}
}
