// What the torture does to the peer of an installed machine. None of it touches the machine's pods.

import type { Machine } from '../../acceptance/machine.ts';

const PEER = 'pid=$(systemctl show skein --property MainPID --value)';
const BACK = `until [ "$(systemctl show skein --property MainPID --value)" != $pid ] && skein peers >/dev/null 2>&1
  do sleep 0.5; done`;

/** Each script ends when the fault is over. */
const SCRIPTS = {
  pause: (seconds: number) => `kill -STOP $pid; sleep ${seconds}; kill -CONT $pid`,
  // The peer gets a tenth of the time, as under a CPU quota.
  starve: (seconds: number) =>
    `for _ in $(seq ${2 * seconds}); do kill -STOP $pid; sleep 0.45; kill -CONT $pid; sleep 0.05; done`,
  crash: () => `kill -KILL $pid; ${BACK}`,
  restart: (seconds: number) =>
    `systemctl stop skein; sleep ${seconds}; systemctl start skein; ${BACK}`,
  // No later release exists, so the next version is this executable with another checksum.
  upgrade: () => `echo >> skein; ./skein install; ${BACK}`,
} as const;

export type PeerFault = keyof typeof SCRIPTS;
export const PEER_FAULTS = Object.keys(SCRIPTS) as readonly PeerFault[];

export async function inflict(machine: Machine, fault: PeerFault, seconds: number): Promise<void> {
  await machine.run(`${PEER}\n${SCRIPTS[fault](seconds)}`);
}
