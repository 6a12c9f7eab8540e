// The command that restores the routes to this machine's own pods, which the CNI plugin wrote once. Pure.

import { POD_MTU } from './overlay-links.ts';

/** Starts the lines that name a restored route. */
export const RESTORED = '#restored ';

/** Prints `INDEX NAME` for the machine's end of each pod's veth pair. Other programs' pairs have another MTU. */
const LIST_POD_LINKS = `ip -o link show type veth | sed -n 's/^\\([0-9]*\\): \\([^@]*\\)@.* mtu ${POD_MTU} .*/\\1 \\2/p'`;

/**
 * Prints a process of each network namespace that is linked to this one. A pod has none while the plugin sets its
 * network up or removes it, so it is left alone then.
 */
const LIST_POD_PROCESSES = `lsns -n -r -t net -o NETNSID,PID | sed -n 's/^[0-9][0-9]* //p'`;

/** The pod's own namespace still knows its address and its gateway, which is the address of the machine's end. */
function restoreFamily(family: '-4' | '-6'): string {
  const [prefix, options] = family === '-4' ? [32, ''] : [128, ' nodad'];
  const inPod = `nsenter -t "$pid" -n ip ${family}`;
  const restore = [
    `index=$(nsenter -t "$pid" -n ip -o link show eth0 | sed -n 's/.* eth0@if\\([0-9]*\\):.*/\\1/p')`,
    'link=$(echo "$unrouted" | sed -n "s/^$index //p")',
    '[ -n "$link" ]',
    `pod=$(${inPod} -o address show dev eth0 scope global | sed -n '1s/.* inet6* \\([^/]*\\).*/\\1/p')`,
    `gateway=$(${inPod} route show default | sed -n '1s/.* via \\([^ ]*\\).*/\\1/p')`,
    '[ -n "$pod" ] && [ -n "$gateway" ]',
    'ip link set "$link" up',
    `ip address replace "$gateway/${prefix}" dev "$link"${options}`,
    'ip route replace "$pod" dev "$link" scope host',
    `echo "${RESTORED}route $pod"`,
  ].join(' && ');
  return [
    // The route to a pod is the only one on its link that the kernel has not added itself.
    `routes=$(ip ${family} route show proto boot)`,
    `unrouted=$(${LIST_POD_LINKS} | while read -r index link; do case "$routes" in (*" dev $link "*) ;; (*) echo "$index $link";; esac; done)`,
    `[ -z "$unrouted" ] || for pid in $(${LIST_POD_PROCESSES}); do ${restore}; done`,
  ].join('; ');
}

/** Starts no program for a pod while all routes exist. `own` are this machine's pod ranges. */
export const restoreLocalPodRoutes = (own: readonly string[]): string =>
  own.map((range) => restoreFamily(range.includes(':') ? '-6' : '-4')).join('; ') || 'true';
