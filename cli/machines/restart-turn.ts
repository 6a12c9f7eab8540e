// Waits until a member's peer can restart without costing its zone the quorum, or disturbing other work.

import type { PeerObject } from '../../actors/index.ts';
import { portsOf } from '../client/command-ports.ts';
import { waitFor } from '../client/waiting.ts';
import type { Terminal } from '../shell/terminal.ts';
import { inspect, type Inspected } from './inspection.ts';
import { sshSponsor } from './sponsor.ts';

const TURN_TIMEOUT_MS = 120_000;
const TURN_INTERVAL_MS = 2_000;

/** Undefined if the peer may restart now. A zone without a quorum loses nothing, and new flags may be its repair. */
export function restartObstacle(
  {
    name,
    voters,
    operations = [],
  }: Pick<NonNullable<Inspected['peer']>, 'name' | 'voters' | 'operations'>,
  members: readonly PeerObject[],
): string | undefined {
  const isAlive = (voter: string): boolean =>
    members.some(({ metadata, status }) => metadata.name === voter && status.state === 'alive');
  const absent = voters.filter((voter) => !isAlive(voter));
  const spare = voters.length - absent.length - (Math.floor(voters.length / 2) + 1);
  if (spare < 0) return undefined;
  if (voters.includes(name) && absent.length > 0 && spare === 0)
    return `the quorum depends on it while ${absent.join(', ')} is unreachable`;
  return operations[0] && `the zone has other work: ${operations[0].title}`;
}

export async function awaitRestartTurn(
  terminal: Terminal,
  { remote }: Inspected,
  show: (text: string) => void,
): Promise<void> {
  const read = async (): Promise<string | undefined> => {
    const { peer } = await inspect(remote);
    return peer && restartObstacle(peer, await sshSponsor(remote).members());
  };
  await waitFor({ clock: portsOf(terminal).clock, note: show }, terminal.interrupted, read, {
    until: (obstacle) => obstacle === undefined,
    timeoutMs: TURN_TIMEOUT_MS,
    intervalMs: TURN_INTERVAL_MS,
    progress: (obstacle) => [`waits up to two minutes to restart its peer, because ${obstacle}.`],
    timeoutText: (obstacle) => `Its peer was not restarted, because ${obstacle}.`,
  });
}
