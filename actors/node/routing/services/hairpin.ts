// The command that enables hairpin mode for a pod on a bridge, which nftables rules cannot do. Pure.

/**
 * Without hairpin mode a bridge sends nothing back out of the port that it came in on, so a pod that a Service routes
 * to itself would get no reply. Does nothing if the pod is not on a bridge. After a reboot, the address of a vanished
 * pod is routed to the gateway, possibly over a bridge that has the machine's uplink, and hairpin mode there would
 * break the network. Ports that are already in hairpin mode are skipped, since each change starts a process.
 */
export const enableHairpin = (address: string): string =>
  [
    `ip route get ${address} | sed -n '/ via /d; s/.* dev \\([^ ]*\\).*/\\1/p'`,
    'while read -r bridge; do ip -d -o link show master "$bridge" type veth; done',
    `sed '/ hairpin on /d; s/^[0-9]*: \\([^@:]*\\).*/\\1/'`,
    'while read -r port; do bridge link set dev "$port" hairpin on; done',
  ].join(' | ');
