package tasks

import "context"

// UserOf returns the user from RequestedBy, or "" for the controller's own work.
func UserOf(ctx context.Context) string {
	user, _ := ctx.Value(userKey{}).(string)
	return user
}
