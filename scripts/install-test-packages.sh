#!/usr/bin/env bash
# Installs the Debian 12 packages that `npm run test:system` and `npm run test:long` need. Run it as root.
# With the argument `system`, it leaves out what only `npm run test:long` and the benchmarks need.
# It removes no package, and neither starts nor enables a service: the tests start their own instances.
set -euo pipefail

packages=(
  # containers and their images
  containerd runc containernetworking-plugins busybox-static skopeo umoci docker-registry
  # image builders
  buildah podman docker.io
  # networks, names and Ingresses
  iproute2 iptables nftables conntrack wireguard-tools wireguard-go bind9-dnsutils haproxy gcc musl-tools
  # systemd, other kernels and volumes
  systemd dbus user-mode-linux drbd-utils btrfs-progs rsync attr
  # programs to compare with, and clients
  etcd-server chromium unzip netcat-openbsd wget zsh
  # services outside the cluster
  tinyproxy-bin prometheus-alertmanager
  # public DNS
  unbound zonemaster-cli dnsperf
  # acceptance tests
  mmdebstrap apt-utils pebble nginx-light postgresql-15 redis-server curl openssl
)
if [ "${1:-}" != system ]; then
  packages+=(qemu-system-x86 qemu-user libc6-arm64-cross libstdc++6-arm64-cross e2fsprogs openssh-client wrk linux-perf restic)
fi

if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null; then
  echo "$0 needs root on Debian. Elsewhere, install the equivalents of: ${packages[*]}" >&2
  exit 1
fi

policy=/usr/sbin/policy-rc.d
enabled_units() {
  find /etc/systemd/system \( -path '*/multi-user.target.wants/*' -o -name 'docker.*' -o -name 'podman*' \) -printf '%f\n' |
    sort -u
}
enabled_before=$(enabled_units || true)

clean_up() {
  rm -f "$policy"
  if [ -e "$policy.before-skein" ]; then mv "$policy.before-skein" "$policy"; fi
  comm -13 <(echo "$enabled_before") <(enabled_units) | xargs -r systemctl --quiet disable
}

# Debian's packages ask this script before they start a service, and 101 forbids it.
if [ -e "$policy" ]; then mv "$policy" "$policy.before-skein"; fi
trap clean_up EXIT
printf '#!/bin/sh\nexit 101\n' >"$policy"
chmod +x "$policy"

export DEBIAN_FRONTEND=noninteractive
apt_get() { apt-get -q -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3 "$@"; }
# An unrelated source can fail the update. If one of Debian's own failed, the installation says so.
apt_get update || echo 'apt-get update failed; installing from the package lists that are here' >&2
# Podman's CNI configuration is left out: peers would take it for the machine's pod network.
apt_get install --yes --no-install-recommends --no-upgrade --no-remove \
  -o 'DPkg::Options::=--path-exclude=/etc/cni/*' "${packages[@]}"

# Debian has no S3 server. Without micromamba, the tests that need one are skipped.
if [ "${1:-}" != system ] && ! command -v weed >/dev/null && command -v micromamba >/dev/null; then
  micromamba create --yes --quiet --prefix /opt/skein-tests --channel conda-forge seaweedfs
  ln -s /opt/skein-tests/bin/weed /usr/local/bin/weed
fi
