package calls

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"github.com/pleiad/pleiad/internal/model"
)

func TestOnlyTheCalledNodeAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, failure := New(Config{Wake: func(string) {}}), make(chan error)
		go func() {
			_, err := s.Call(t.Context(), &model.VM{Meta: model.Meta{ID: "called"}})
			failure <- err
		}()
		synctest.Wait()
		pending := s.Pending("called")
		if len(pending) != 1 || len(s.Pending("other")) != 0 || s.Awaits("other", pending[0].ID) {
			t.Fatalf("got %v and %v, want a call only for the called node", pending, s.Pending("other"))
		}
		isTurnedAway := func(node string) bool {
			near, far := net.Pipe()
			s.Answer(node, pending[0].ID, near)
			_, err := far.Read(make([]byte, 1))
			return errors.Is(err, io.EOF)
		}
		if !isTurnedAway("other") {
			t.Error("another node has answered the call, want its connection closed")
		}
		if err := <-failure; !errors.Is(err, model.ErrorOf(model.CodeNodeNotReporting)) {
			t.Errorf("got %v, want the call to time out", err)
		}
		if !isTurnedAway("called") || len(s.Pending("called")) != 0 {
			t.Error("the call is still open after its timeout, want a late connection closed")
		}
	})
}
