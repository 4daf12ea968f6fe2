package idp

import (
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// stateAttributes say whether an account is disabled or has expired. A renewal does not bind as
// the user, so the directory cannot refuse it, and a filter cannot compare with the present time.
var stateAttributes = []string{"userAccountControl", "accountExpires", "nsAccountLock", "krbPrincipalExpiration", "shadowExpire"}

const (
	// accountDisabled is a bit of Active Directory's userAccountControl.
	accountDisabled = 2
	// Windows counts time in steps of 100 ns since 1601.
	windowsTicksPerSecond = 10_000_000
	windowsEpoch          = -11_644_473_600 // in Unix time
	secondsPerDay         = 24 * 60 * 60
)

// whyInactive completes the sentence "the account …", or returns "" for an active account.
func whyInactive(user *ldap.Entry, now time.Time) string {
	if numberIn(user, "userAccountControl")&accountDisabled != 0 || strings.EqualFold(user.GetEqualFoldAttributeValue("nsAccountLock"), "true") {
		return "is disabled"
	}
	for _, end := range endsOf(user) {
		if !end.After(now) {
			return "expired on " + end.UTC().Format(time.DateOnly)
		}
	}
	return ""
}

// endsOf returns the times at which an account expires. Zero and negative values mean never.
func endsOf(user *ldap.Entry) (ends []time.Time) {
	if ticks := numberIn(user, "accountExpires"); ticks > 0 {
		ends = append(ends, time.Unix(windowsEpoch+ticks/windowsTicksPerSecond, 0))
	}
	if days := numberIn(user, "shadowExpire"); days > 0 {
		const farFuture = 1 << 31
		ends = append(ends, time.Unix(min(days, farFuture)*secondsPerDay, 0))
	}
	if end, err := time.Parse("20060102150405Z0700", user.GetEqualFoldAttributeValue("krbPrincipalExpiration")); err == nil && end.Unix() > 0 {
		ends = append(ends, end)
	}
	return ends
}

// numberIn returns 0 for an attribute that is missing.
func numberIn(e *ldap.Entry, attribute string) int64 {
	n, _ := strconv.ParseInt(e.GetEqualFoldAttributeValue(attribute), 10, 64)
	return n
}
