// Package input reads what people save and type: text files, secrets, certificates, sizes,
// durations, times, numbers, lists and keywords. Every command, route and file uses it, so a form
// that works in one place works in all.
//
// A Rule is the one definition of a value. Package flagvalue gives one to every flag and setting,
// and package yamlfile to every field.
//
// An ordinary spelling gives the same result as the clean one. An ambiguous one is refused, and
// never guessed. Errors name the cause and the fix; callers add the field or the file. Errors about
// files never repeat their content, which may be a secret. The package is pure.
package input
