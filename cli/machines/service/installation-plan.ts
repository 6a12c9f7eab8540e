// Decides whether `skein install` can fulfil its flags with the machine's existing data. Pure.

import type { HostOptions, StoredPeer } from '../../../actors/index.ts';
import { refused } from '../../shell/failure.ts';
import type { Arguments } from '../../shell/flags.ts';
import { rangeFlags } from '../host/range-flags.ts';

export const START_OVER = '`skein uninstall --purge` deletes its pods and data';

export interface InstallationRequest {
  readonly options: Pick<HostOptions, 'name' | 'join' | 'dataDirectory'>;
  /** The merged flags. */
  readonly args: Arguments;
  /** The flags of the service; undefined if there is none. */
  readonly previous: Arguments | undefined;
  readonly stored: StoredPeer;
}

/**
 * `keep`: the peer continues with its data. `replace`: the data belongs to no cluster any more, and is set aside.
 * `replace-if-unused`: the data of a cluster that was created by mistake is set aside.
 */
export type DataPlan = 'keep' | 'replace' | 'replace-if-unused';

/** Throws for flags that the peer would ignore, or would refuse only after the running peer was stopped. */
export function planData({ options, args, previous, stored }: InstallationRequest): DataPlan {
  const { state, membership } = stored;
  const token = options.join?.token;
  if (args.text('restore') !== undefined && previous !== undefined && state !== 'new') {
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
  if (
    membership.isWitness === true &&
    previous?.isSet('witness') === true &&
    args.isSet('witness') !== true
  ) {
    throw refused(
      `A witness cannot become a peer that runs pods. Run \`skein leave --peer ${membership.name}\`, then join again with --unset witness.`,
    );
  }
  const changed = Object.keys(rangeFlags).find(
    (name) => previous !== undefined && ![undefined, previous.text(name)].includes(args.text(name)),
  );
  if (changed !== undefined) {
    throw refused(
      `--${changed} applies only when a cluster is created. \`skein network\` shows the ranges of this one, and \`skein network set\` adds pod ranges.`,
    );
  }
  return 'keep';
}
