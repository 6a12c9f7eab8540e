# Sourced by scripts that build from Kubernetes' Go module, so that Go compiles what they share only once.

# The programs are stripped, so the compiler need not write debug information.
export CGO_ENABLED=0 GOFLAGS='-trimpath -mod=mod -gcflags=all=-dwarf=false'

# Goes into a new Go module below DIRECTORY that requires Kubernetes of VERSION, and removes it when the script ends.
# Sets `kubernetes_source`, which is where Go has Kubernetes' files, and `kubernetes_ldflags`.
enter_kubernetes_module() {
  local directory=$1 version=$2 module major minor
  work=$(mktemp -d "$directory/building-XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  go mod init skein.test/kubernetes
  go mod edit -require "k8s.io/kubernetes@v$version"
  kubernetes_source=$(go mod download -json "k8s.io/kubernetes@v$version" | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')
  # What Kubernetes has beside it in its repository is published under the same number, but for the first digit.
  # Go's cache goes by the required number, which modules raise for each other. So all are required, as Kubernetes
  # does it: otherwise these numbers would depend on the program that is built.
  for module in $(sed -n 's#^\t\(k8s.io/[^ ]*\) => ./staging/.*#\1#p' "$kubernetes_source/go.mod"); do
    go mod edit -require "$module@v0.0.0" -replace "$module=$module@v0.${version#*.}"
  done
  # The conformance suite chooses what it sends by this version.
  IFS=. read -r major minor _ <<< "$version"
  local git=k8s.io/component-base/version.git
  kubernetes_ldflags="-s -w -X ${git}Version=v$version -X ${git}Major=$major -X ${git}Minor=$minor"
}
