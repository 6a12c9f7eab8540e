#!/bin/bash
# Builds Kubernetes' end-to-end suite of VERSION from its Go module into DIRECTORY, with ginkgo, kubectl, and the programs
# and files that its images are made of. Needs Go; half an hour of two cores where Go has nothing of it yet.
set -euo pipefail

directory=${1:?usage: build-suite.sh DIRECTORY VERSION}
version=${2:?usage: build-suite.sh DIRECTORY VERSION}
mkdir -p "$directory"
cd "$directory"
work=$(mktemp -d "$PWD/building-XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

export CGO_ENABLED=0 GOFLAGS='-trimpath -mod=mod'
go mod init suite
go mod edit -require "k8s.io/kubernetes@v$version"
source=$(go mod download -json "k8s.io/kubernetes@v$version" | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')
# What Kubernetes has beside it in its repository is published under the same number, but for the first digit.
sed -n 's#^\t\(k8s.io/[^ ]*\) => ./staging/.*#\1#p' "$source/go.mod" |
  while read -r module; do go mod edit -replace "$module=$module@v0.${version#*.}"; done

# Cases register themselves when their package is imported. These are all that have cases of conformance.
packages='apimachinery apps architecture auth common dra instrumentation kubectl network node scheduling storage
  framework/debug/init framework/metrics/init framework/node/init'
cat > suite_test.go <<END
package suite

import (
	"flag"
	"os"
	"testing"

	conformance "k8s.io/kubernetes/test/conformance/testdata"
	"k8s.io/kubernetes/test/e2e"
	"k8s.io/kubernetes/test/e2e/framework"
	"k8s.io/kubernetes/test/e2e/framework/config"
	"k8s.io/kubernetes/test/e2e/framework/testfiles"
	manifests "k8s.io/kubernetes/test/e2e/testing-manifests"
	"k8s.io/kubernetes/test/fixtures"
$(for package in $packages; do printf '\t_ "k8s.io/kubernetes/test/e2e/%s"\n' "$package"; done)
)

func TestMain(m *testing.M) {
	config.CopyFlags(config.Flags, flag.CommandLine)
	framework.RegisterCommonFlags(flag.CommandLine)
	framework.RegisterClusterFlags(flag.CommandLine)
	flag.Parse()
	testfiles.AddFileSource(manifests.GetE2ETestingManifestsFS())
	testfiles.AddFileSource(fixtures.GetTestFixturesFS())
	testfiles.AddFileSource(conformance.GetConformanceTestdataFS())
	framework.AfterReadingAllFlags(&framework.TestContext)
	os.Exit(m.Run())
}

func TestE2E(t *testing.T) { e2e.RunE2ETests(t) }
END
# Cases choose what they send by this version.
IFS=. read -r major minor _ <<< "$version"
git=k8s.io/component-base/version.git
flags="-s -w -X ${git}Version=v$version -X ${git}Major=$major -X ${git}Minor=$minor"
go test -c -vet=off -ldflags="$flags" -o e2e.test .
go build -ldflags="$flags" -o "$directory/" \
  github.com/onsi/ginkgo/v2/ginkgo k8s.io/kubernetes/cmd/kubectl k8s.io/sample-apiserver \
  k8s.io/kubernetes/test/images/{agnhost,nonewprivs,regression-issue-74839}
cp -r --no-preserve=mode "$source"/test/images/{agnhost/porter,kitten,nautilus} "$directory"
# Last, so that whoever finds it finds all.
mv e2e.test "$directory"
