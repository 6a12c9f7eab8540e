#!/bin/bash
# Builds Kubernetes' end-to-end suite of VERSION from its Go module into DIRECTORY, with ginkgo, kubectl, and the programs
# and files that its images are made of. Needs Go; half an hour of two cores where Go has nothing of it yet.
set -euo pipefail
source "$(dirname "$0")/../../upstream/kubernetes-module.sh"

usage='usage: build-suite.sh DIRECTORY VERSION'
directory=${1:?$usage} version=${2:?$usage}
mkdir -p "$directory"
directory=$(realpath "$directory")
enter_kubernetes_module "$directory" "$version"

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
go test -c -vet=off -ldflags="$kubernetes_ldflags" -o e2e.test .
go build -ldflags="$kubernetes_ldflags" -o "$directory/" \
  github.com/onsi/ginkgo/v2/ginkgo k8s.io/kubernetes/cmd/kubectl k8s.io/sample-apiserver \
  k8s.io/kubernetes/test/images/{agnhost,nonewprivs,regression-issue-74839}
cp -r --no-preserve=mode "$kubernetes_source"/test/images/{agnhost/porter,kitten,nautilus} "$directory"
# Last, so that whoever finds it finds all.
mv e2e.test "$directory"
