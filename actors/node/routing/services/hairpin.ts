// The command that lets pods on a bridge reach themselves, which packet rules cannot do. Pure.

/**
 * A bridge sends nothing back to the port that it came from, unless that is allowed. So a pod whose Service leads to
 * itself would hear nothing. Nothing happens where the pod is on no bridge. After a restart of the machine, the address
 * of a pod that is gone leads to the gateway, perhaps over a bridge with the machine's own link: a network that gets its
 * packets back breaks down. Ports that allow it already are left out, for each change starts a process.
 */
export const allowLoops = (address: string): string =>
  [
    `ip route get ${address} | sed -n '/ via /d; s/.* dev \\([^ ]*\\).*/\\1/p'`,
    'while read -r bridge; do ip -d -o link show master "$bridge" type veth; done',
    `sed '/ hairpin on /d; s/^[0-9]*: \\([^@:]*\\).*/\\1/'`,
    'while read -r port; do bridge link set dev "$port" hairpin on; done',
  ].join(' | ');
