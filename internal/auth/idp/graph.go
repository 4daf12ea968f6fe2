package idp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/model"
)

// maxGraphAnswer has room for the 11,000 ids that Microsoft Graph returns at most.
const maxGraphAnswer = 1 << 20

// groupsFromGraph gets the ids of a user's groups, which Entra ID leaves out of the token if there
// are more than 200. The URL in the token may belong to a retired API, so it is not used.
func (o *OIDC) groupsFromGraph(ctx context.Context, token *oauth2.Token, id *Identity) error {
	const fewer = "send only the groups that are assigned to the application"
	request, err := http.NewRequestWithContext(ctx, http.MethodPost,
		"https://"+o.discovered.Load().GraphHost+"/v1.0/me/getMemberObjects", strings.NewReader(`{"securityEnabledOnly":false}`))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	token.SetAuthHeader(request)
	answer, err := o.strictClient().Do(request)
	if status, ok := errors.AsType[statusError](err); ok && !isTemporary(int(status)) {
		return &Mismatch{fmt.Sprintf("the user has too many groups for an ID token, and Microsoft Graph answered %v", status), "add the scope User.Read, or " + fewer}
	} else if err != nil {
		return fmt.Errorf("ask Microsoft Graph for the user's groups: %w", err)
	}
	defer answer.Body.Close()
	var groups struct {
		IDs []string `json:"value"`
	}
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxGraphAnswer)).Decode(&groups); err != nil {
		return fmt.Errorf("read the user's groups from Microsoft Graph: %w", err)
	}
	id.Answers = append(id.Answers, model.ProviderAnswer{Source: "Microsoft Graph", Name: "groups", Value: model.Count(len(groups.IDs), "id")})
	if len(groups.IDs) > maxGroups {
		return &Mismatch{fmt.Sprintf("the user is in more than %d groups", maxGroups), fewer}
	}
	id.Groups = groups.IDs
	return nil
}
