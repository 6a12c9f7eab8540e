// Decides whether `skein install` can fulfil its flags with the machine's existing data. Pure.

import type { HostOptions, StoredPeer } from '../../../actors/index.ts';
import { refused } from '../../shell/failure.ts';

export const START_OVER = '`skein uninstall --purge` deletes its pods and data';

/** How the flags would change an existing service. */
export interface ServiceChanges {
  readonly restores: boolean;
  readonly dropsWitness: boolean;
  /** The name of a flag for an address range that has a new value. */
  readonly changedRange: string | undefined;
}

export interface DataRequest {
  readonly options: Pick<HostOptions, 'name' | 'join' | 'dataDirectory'>;
  readonly changes: ServiceChanges;
  readonly stored: StoredPeer;
}

/**
 * `keep`: the peer continues with its data. `replace`: the data belongs to no cluster any more, and is set aside.
 * `replace-if-unused`: the data of a cluster that was created by mistake is set aside.
 */
export type DataPlan = 'keep' | 'replace' | 'replace-if-unused';

/** Throws for flags that the peer would ignore, or would refuse only after the running peer was stopped. */
export function planData({ options, changes, stored }: DataRequest): DataPlan {
  const { state, membership } = stored;
  const token = options.join?.token;
  if (changes.restores && state !== 'new') {
    throw refused(
      `Skein is already installed here, with its own data. To restore a cluster on this machine: ${START_OVER}.`,
    );
  }
  if (state === 'left' || state === 'ended') {
    if (token !== undefined)
      return membership?.isForeignToken(token) === false ? 'keep' : 'replace';
    throw refused(
      `The peer of ${options.dataDirectory} ${state === 'left' ? 'has left its cluster' : 'is no longer a member'}. ` +
        `To join a cluster, run \`skein install ADDRESS --token TOKEN\`. To create a new one: ${START_OVER}.`,
    );
  }
  if (membership === undefined) return 'keep';
  if (token !== undefined && membership.isForeignToken(token)) return 'replace-if-unused';
  if (options.name !== undefined && options.name !== membership.name) {
    throw refused(
      `This peer is called ${membership.name}, and a member cannot be renamed to ${options.name}. ` +
        `Run \`skein leave --peer ${membership.name}\`, then join again with --name.`,
    );
  }
  if (membership.isWitness === true && changes.dropsWitness) {
    throw refused(
      `A witness cannot become a peer that runs pods. Run \`skein leave --peer ${membership.name}\`, then join again with --unset witness.`,
    );
  }
  if (changes.changedRange !== undefined) {
    throw refused(
      `--${changes.changedRange} applies only when a cluster is created. \`skein network\` shows the ranges of this one, and \`skein network set\` adds pod ranges.`,
    );
  }
  return 'keep';
}
