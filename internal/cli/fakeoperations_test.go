package cli

import (
	"context"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// fakeOperations names each task after its request, like fakePools.
type fakeOperations struct{}

func (fakeOperations) RunAction(_ context.Context, _ string, spec model.ClusterActionSpec) (*model.Task, error) {
	return echoTask(spec)
}

// CreateLogin returns a task that does not exist, so the wait fails.
func (fakeOperations) CreateLogin(_ context.Context, _ string, spec model.ClusterLoginSpec) (*model.IssuedLogin, *model.Task, error) {
	task, err := echoTask(spec)
	login := model.ClusterLogin{Name: spec.Name, Role: spec.Role, User: spec.Name + "_abcd2345"}
	issued := &model.IssuedLogin{ClusterLogin: login, Password: "SECRET", Endpoint: batchCluster.Endpoint, TaskID: "lost"}

	if file, hasFile := strings.CutPrefix(spec.Role, "with "); hasFile {
		issued.Environment = &model.ClientEnvironment{
			Variables:   []model.ClientVariable{{Name: "KEYTAB", Value: model.ClientDir + "/" + file}},
			BinaryFiles: map[string]string{file: "BQL/AA=="},
		}
	}
	return issued, task, err
}

func (fakeOperations) DeleteLogin(_ context.Context, _, name string) (*model.Task, error) {
	return echoTask(name)
}
