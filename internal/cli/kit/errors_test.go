package kit

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

// The request id is the only way to find the cause of an internal error in the server's log.
func TestInternalErrorShowsRequestID(t *testing.T) {
	var out strings.Builder
	(&ErrorDocument{Code: types.CodeInternalError, Message: "an internal error occurred", RequestID: "R2D2"}).Write(&out)
	if !strings.Contains(out.String(), "Request: R2D2\n") {
		t.Errorf("got %q, want the request id", out.String())
	}
}
