#!/bin/sh
# Takes a directory, and then pairs of a path and the SHA-256 of its released file, which is empty if
# there was none. It installs the files in DIRECTORY/new. If the image has another file at one of the
# paths, its builder has changed the folder, and all stay as they are.
set -e
dir=$1
shift

# place SOURCE TARGET replaces a file atomically.
place() {
  mkdir -p "${2%/*}"
  cp --preserve=mode "$1" "$2.new"
  sync "$2.new"
  mv "$2.new" "$2"
}

# image_sum PATH prints the sum of the file that the image had there. An earlier run may have replaced it.
image_sum() {
  if [ -e "$dir/original$1" ]; then
    sha256sum <"$dir/original$1"
  elif [ -e "$1" ] && [ ! -e "$dir/added$1" ]; then
    sha256sum <"$1"
  fi | cut -d ' ' -f 1
}

check() {
  [ "$(image_sum "$1")" != "$2" ] || return 0
  echo "$1 is not the released file, so no file is replaced"
  exit
}

install() {
  if [ -z "$2" ]; then
    mkdir -p "$dir/added${1%/*}"
    touch "$dir/added$1"
  elif [ ! -e "$dir/original$1" ]; then
    place "$1" "$dir/original$1"
  fi
  place "$dir/new$1" "$1"
}

# each FUNCTION PAIR... calls a function with each pair.
each() {
  call=$1
  shift
  while [ $# -gt 0 ]; do
    "$call" "$1" "$2"
    shift 2
  done
}

each check "$@"
each install "$@"
systemctl daemon-reload
