#!/bin/bash
# Builds programs of Kubernetes, such as kube-scheduler, of VERSION, such as 1.37.2, from Go modules into DIRECTORY.
# Needs Go, and for kube-apiserver some ten minutes of two idle cores the first time.
set -euo pipefail

usage='usage: build-kubernetes.sh VERSION DIRECTORY PROGRAM...'
version=${1:?$usage} directory=${2:?$usage} _=${3:?$usage}
shift 2
mkdir -p "$directory"
cd "$directory"
missing=()
for program in "$@"; do [ -x "$program" ] || missing+=("$program"); done
[ ${#missing[@]} -gt 0 ] || exit 0
work=$(mktemp -d "$PWD/building-XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
renice -n 5 $$ > /dev/null

cat > go.mod <<END
module skein.test/kubernetes

go 1.25.0

require k8s.io/kubernetes v$version
END
source=$(go mod download -json "k8s.io/kubernetes@v$version" | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')
# What Kubernetes has beside it in its repository is published under the same number, but for the first digit.
sed -n 's#^\t\(k8s.io/[^ ]*\) => ./staging/.*#\1#p' "$source/go.mod" |
  while read -r module; do go mod edit -replace "$module=$module@v0.${version#*.}"; done
export CGO_ENABLED=0 GOFLAGS=-mod=mod
for program in "${missing[@]}"; do
  go build -trimpath -ldflags "-s -w -X k8s.io/component-base/version.gitVersion=v$version" \
    -o "$work/$program" "k8s.io/kubernetes/cmd/$program"
  mv "$work/$program" "$directory"
done
