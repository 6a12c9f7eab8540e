#!/bin/bash
# Builds etcd of VERSION, such as 3.7.4, into DIRECTORY, and beside it any CLIENT from the Go program SOURCE. Needs Go,
# and some minutes the first time.
set -euo pipefail

usage='usage: build-etcd.sh VERSION DIRECTORY [CLIENT SOURCE]'
version=${1:?$usage} directory=${2:?$usage} client=${3:-}
[ -z "$client" ] || source=$(realpath "${4:?$usage}")
mkdir -p "$directory"
cd "$directory"
[ ! -x etcd ] || [ ! -x "${client:-etcd}" ] || exit 0
work=$(mktemp -d "$PWD/building-XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
renice -n 5 $$ > /dev/null

cat > go.mod <<END
module skein.test/etcd

go 1.27.0

require (
	go.etcd.io/etcd/client/v3 v$version
	go.etcd.io/etcd/server/v3 v$version
)
END
export CGO_ENABLED=0 GOFLAGS=-mod=mod
build() {
  go build -trimpath -ldflags '-s -w' -o "$work/built" "$2"
  mv "$work/built" "$directory/$1"
}
[ -x "$directory/etcd" ] || build etcd go.etcd.io/etcd/server/v3
[ -n "$client" ] || exit 0
mkdir client
cp "$source" client/main.go
build "$client" ./client
