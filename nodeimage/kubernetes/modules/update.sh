#!/bin/sh
# Runs "go mod tidy" for the given module folders (default: all) after a version in
# module.mod was changed. The files are not called go.mod and go.sum because Go does
# not embed nested modules.
#
# A module.mod with the line "// align: FOLDER [PATTERN]" gets the same versions of its
# dependencies as modules/FOLDER, except for those that match the pattern. Go then reuses
# the compiled packages, which saves several minutes for each module.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
[ $# -gt 0 ] || set -- "$here"/*/ "$here"/../addons/*/modules/*/

# patch_modules does what the builder does with patched.sum, and updates the checksums.
patch_modules() {
	while read -r module version _; do
		info=$(cd / && go mod download -json "$module@$version")
		mkdir -p "patched/$module"
		cp -r --no-preserve=mode "$(echo "$info" | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')/." "patched/$module"
		echo "$module $version $(echo "$info" | sed -n 's/.*"Sum": "\(.*\)".*/\1/p')"
	done <"$dir/patched.sum" >patched.sum
	cat "$dir"/*.patch | patch --directory=patched --strip=1 --fuzz=0 --force --silent
	cp patched.sum "$dir"
}

# align excludes newer versions. A replacement would not do, because the key in Go's build
# cache has the version that was replaced.
# shellcheck disable=SC2046 # one word for each module
align() {
	awk '$2 ~ /^v/ {v[$1] = $2} $2 == "=>" && $1 in v {v[$1] = $4} END {for (m in v) print m "@" v[m]}' "$here/$1/module.mod" |
		grep -vE "^(k8s.io/kubernetes@|${2:-$})" >wanted
	sed -i '/^exclude (/,/^)/d' go.mod
	while go mod edit $(sed 's/^/-require=/' wanted); do
		go mod tidy
		sed -n '/^require (/,/^)/p' go.mod | awk -F '[@ \t]+' 'NR == FNR {v[$1] = $2; next} $2 in v && v[$2] != $3 {print $2 "@" $3}' wanted - >newer
		[ -s newer ] || break
		go mod edit $(sed 's/^/-exclude=/' newer)
	done
}

for dir; do
	dir=$(realpath "$dir")
	[ -f "$dir/module.mod" ] || continue # Go files for the modules of several versions
	work=$(mktemp -d)
	(
		cd "$work"
		cp "$dir/module.mod" go.mod
		[ ! -f "$dir/module.sum" ] || cp "$dir/module.sum" go.sum
		for f in "$dir"/*.go "$dir"/*.go.in "${dir%-v*}"/*.go.in; do
			case $f in
			*\** | *_test.go) ;;
			*) cp "$f" "$(basename "${f%.in}")" ;;
			esac
		done
		[ ! -f "$dir/patched.sum" ] || patch_modules
		sed -n 's|^// align: ||p' "$dir/module.mod" | while read -r folder pattern; do align "$folder" "$pattern"; done
		go mod tidy
		cp go.mod "$dir/module.mod"
		[ ! -f go.sum ] || cp go.sum "$dir/module.sum"
	)
	rm -rf "$work"
done
