package tasks

import "context"

// An earlier release has carried out some requests that are probably mistakes, such as a quota on the key vmCpu.
// Programs may still send them, and get a warning. Pleiad's own clients have a person to tell, and ask for a refusal.

type warnKey struct{}

// Lenient returns a context in which such mistakes go to warn. With nil, they are refused, which is the default.
func Lenient(ctx context.Context, warn func(mistake error)) context.Context {
	return context.WithValue(ctx, warnKey{}, warn)
}

// IsLenient reports whether a context has a function from Lenient.
func IsLenient(ctx context.Context) bool {
	warn, _ := ctx.Value(warnKey{}).(func(error))
	return warn != nil
}

// Tolerance returns a function that turns such a mistake into a warning and returns nil, or else returns the mistake.
func Tolerance(ctx context.Context) func(mistake error) error {
	warn, _ := ctx.Value(warnKey{}).(func(error))
	return func(mistake error) error {
		if warn == nil || mistake == nil {
			return mistake
		}
		warn(mistake)
		return nil
	}
}
