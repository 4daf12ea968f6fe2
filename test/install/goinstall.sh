#!/bin/sh
# Runs "go install" for the files of the repository $1 that Git does not ignore. Go gets them from a
# Git URL in the directory $2, and puts the program into $2/bin. Prints the commit.
set -eu

git init --quiet --bare "$2/pleiad.git"
snapshot() { git -C "$repository" --git-dir "$git" --work-tree . -c user.name=test -c user.email=test@example.com "$@"; }
repository=$1 git=$2/pleiad.git
git -C "$1" ls-files -z --cached --others --exclude-standard | snapshot update-index --add --remove -z --stdin
snapshot commit --quiet --message snapshot
snapshot rev-parse HEAD

# A module cache of its own keeps the snapshot out of this machine's, which still supplies the dependencies.
cd "$2"
GOPROXY=file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)
export GOPROXY GOMODCACHE="$2/modules" GOBIN="$2/bin" GOPRIVATE=github.com/pleiad GIT_ALLOW_PROTOCOL=file
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$git.insteadOf" GIT_CONFIG_VALUE_0=https://github.com/pleiad/pleiad
go install -modcacherw github.com/pleiad/pleiad/cmd/pleiad@latest
