// Package cloudkit has what the drivers for OpenStack's services share: their errors, retries and polling.
package cloudkit

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gophercloud/gophercloud/v2"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// Answer returns the refusal behind an error. Its status, Actual, is 0 if there was no answer.
func Answer(err error) gophercloud.ErrUnexpectedResponseCode {
	// These two errors do not unwrap.
	if failed, ok := errors.AsType[*gophercloud.ErrUnableToReauthenticate](err); ok {
		err = failed.ErrReauth
	} else if failed, ok := errors.AsType[*gophercloud.ErrErrorAfterReauthentication](err); ok {
		err = failed.ErrOriginal
	}
	if answer, ok := errors.AsType[*gophercloud.ErrUnexpectedResponseCode](err); ok {
		return *answer
	}
	answer, _ := errors.AsType[gophercloud.ErrUnexpectedResponseCode](err)
	return answer
}

// Status returns the HTTP status behind an error, or 0.
func Status(err error) int { return Answer(err).Actual }

// Brief shortens a service's message, which can contain the whole output of a program.
func Brief(message string) string {
	const limit = 400
	text := []rune(strings.Join(strings.Fields(message), " "))
	if len(text) > limit {
		return string(text[:limit]) + "..."
	}
	return string(text)
}

// RetryOverloaded is a gophercloud.RetryFunc. It repeats a request that a service has turned away
// without acting on it, unless the request is a stream.
func RetryOverloaded(ctx context.Context, _, _ string, options *gophercloud.RequestOpts, err error, failures uint) error {
	const attempts, longest = 7, 20 * time.Second
	answer := Answer(err)
	overloaded := answer.Actual == http.StatusTooManyRequests || answer.Actual == http.StatusServiceUnavailable
	if !overloaded || failures >= attempts || options.RawBody != nil {
		return err
	}
	seconds, _ := strconv.Atoi(answer.ResponseHeader.Get("Retry-After")) // 0 if it is missing, or a date
	pause := max(min(time.Duration(seconds)*time.Second, longest), retry.Delay(int(failures), 250*time.Millisecond, longest))
	if !retry.Pause(ctx, pause) {
		return err
	}
	return nil
}

// Persist calls step until it is done or fails. It retries conflicts for a few minutes, because that
// is how a service refuses an object that is busy.
func Persist(ctx context.Context, step func() (done bool, err error)) error {
	const maxConflicts = 60
	for attempt, conflicts := 0, 0; ; attempt++ {
		done, err := step()
		if Status(err) == http.StatusConflict && conflicts < maxConflicts {
			conflicts++
		} else if done || err != nil {
			return err
		}
		if !retry.Pause(ctx, retry.Delay(attempt/2, 100*time.Millisecond, 5*time.Second)) {
			return ctx.Err()
		}
	}
}
