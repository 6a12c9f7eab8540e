// The steps that `skein machines add --restore` adds: the first machine gets the state of the lost cluster, and once all
// have joined, this computer loads the images and fills the claims. A second run finishes what is left.

import { volumeFolder } from '../../actors/index.ts';
import {
  otherNamespacesText,
  readStateFile,
  standInsOf,
  STATE_FILE,
} from '../backups/lost-cluster.ts';
import type { LostCluster } from '../backups/lost-zones.ts';
import { fillPendingClaims } from '../backups/pending-claims.ts';
import { awaitWorkloads } from '../backups/workload-health.ts';
import type { OperationContext, Session } from '../client/session.ts';
import { EXIT, refused } from '../shell/failure.ts';
import type { Inspected } from './inspection.ts';
import { quote } from './ssh.ts';

const STAGING = '/var/lib/skein-restore';
const START_TIMEOUT_MS = 600_000;

export interface Restoration {
  readonly backup: LostCluster;
  /** Throws unless the user confirms that the old machines are gone. Resolves with whether the cluster replaces them. */
  readonly confirm: () => Promise<boolean>;
  /** That answer, once the user was asked. */
  readonly replacesOriginal?: boolean;
}

/** Refuses if the machines would join any cluster but one that an earlier run has restored on them. */
export async function checkRestoration(
  restoration: Restoration,
  machines: readonly Inspected[],
  current: Session | undefined,
): Promise<Restoration> {
  const { backup, confirm } = restoration;
  const { cluster } = backup.chosen;
  const stranger = machines.find(({ peer }) => peer !== undefined && peer.cluster !== cluster);
  if (stranger !== undefined)
    throw refused(
      `${stranger.remote.destination} belongs to the cluster ${stranger.peer?.cluster}. Restore on machines without Skein.`,
    );
  const isBegun = machines.some(({ peer }) => peer !== undefined);
  const running = current && (await current.client.api.peerStatuses.get('self')).status.cluster;
  if (running !== undefined && (running !== cluster || !isBegun))
    throw refused(
      `This computer is signed in to the cluster ${running}, which is running. \`skein restore\` restores into it. For a second cluster, name a new file for its login with --kubeconfig FILE.`,
    );
  return isBegun ? restoration : { ...restoration, replacesOriginal: await confirm() };
}

/** `install` runs `skein install` on the machine, with these flags and this input. */
export async function restoreOn(
  { remote }: Inspected,
  { backup, replacesOriginal }: Restoration,
  install: (flags: readonly string[], input: string) => Promise<void>,
): Promise<void> {
  const file = `${STAGING}/${STATE_FILE}`;
  const folder = quote(volumeFolder(file));
  await remote.run(`rm -rf ${STAGING}; umask 077; mkdir -p ${folder}; cat > ${file}`, {
    input: await readStateFile(backup),
  });
  await remote.run(`cd ${folder}; xargs -0 touch --`, { input: standInsOf(backup).join('\0') });
  const flags = [`--restore=${file}`, '--yes', '--passphrase-file=-'];
  if (replacesOriginal === true) flags.push('--replaces-original');
  await install(flags, backup.passphrase);
  await remote.run(`rm -rf ${STAGING}`);
}

export async function finishRestoration(
  context: OperationContext,
  { backup }: Restoration,
): Promise<void> {
  if ((await fillPendingClaims(context, backup)) !== EXIT.done)
    throw refused('The cluster is restored, but not all of its data.');
  const problem = await awaitWorkloads(context, '', START_TIMEOUT_MS);
  if (problem !== undefined)
    throw refused(`The cluster is restored, but ${problem}. See skein doctor.`);
  context.terminal.out(
    'The cluster is restored, and its workloads run. Point your DNS names to the new machines.\n',
  );
  context.terminal.err(otherNamespacesText(backup));
}
