#!/bin/sh
# Runs "go mod tidy" for the given modules (default: all) after a version in
# module.mod was changed. The files are not called go.mod and go.sum because Go does
# not embed nested modules.
set -eu
cd "$(dirname "$0")"
[ $# -gt 0 ] || set -- */
for dir; do
	dir=${dir%/}
	[ -f "$dir/module.mod" ] || continue # Go files for the modules of several versions
	work=$(mktemp -d)
	cp "$dir/module.mod" "$work/go.mod"
	[ ! -f "$dir/module.sum" ] || cp "$dir/module.sum" "$work/go.sum"
	for f in "$dir"/*.go "$dir"/*.go.in "${dir%-v*}"/*.go.in; do
		case $f in
		*\** | *_test.go) ;;
		*) cp "$f" "$work/$(basename "${f%.in}")" ;;
		esac
	done
	(cd "$work" && go mod tidy)
	cp "$work/go.mod" "$dir/module.mod"
	[ ! -f "$work/go.sum" ] || cp "$work/go.sum" "$dir/module.sum"
	rm -rf "$work"
done
