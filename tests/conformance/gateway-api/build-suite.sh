#!/bin/bash
# Builds the Gateway API's conformance suite and its echo server from their Go module, into DIRECTORY, with a list of the
# images that its cases name. Needs Go; ten minutes where Go has nothing of it yet.
set -euo pipefail

directory=${1:?usage: build-suite.sh DIRECTORY VERSION}
version=${2:?usage: build-suite.sh DIRECTORY VERSION}
module=sigs.k8s.io/gateway-api/conformance
mkdir -p "$directory"
cd "$directory"
work=$(mktemp -d "$PWD/building-XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > suite_test.go <<END
package suite

import (
	"testing"

	"$module"
)

func TestConformance(t *testing.T) { conformance.RunConformance(t) }
END
# The programs are stripped, so the compiler need not write debug information.
export CGO_ENABLED=0 GOFLAGS='-trimpath -mod=mod -gcflags=all=-dwarf=false'
go mod init suite
go get "${module%/*}@$version" "$module@$version"
go build -ldflags='-s -w' -o echo-basic "$module/echo-basic"
go test -c -ldflags='-s -w' -o suite.test .
grep -rhoE '^ *image: \S+' --include='*.yaml' "$(go list -m -f '{{.Dir}}' "$module")" | awk '{print $2}' | sort -u > images.txt
mv echo-basic images.txt suite.test "$directory"
