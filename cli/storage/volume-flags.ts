// The flags and arguments that the commands for volumes and backups share.

import type { Invocation } from '../shell/command.ts';
import { wrongUsage } from '../shell/failure.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import type { TrashContext } from './deleted-volumes.ts';

/** With these, a backup, single or scheduled, includes the data of volumes. */
export const volumeFlags: FlagDefinitions = {
  volumes: { help: 'with the files of all claims, in FILE.volumes' },
  freeze: {
    help: "with --volumes: pause each claim's pods, up to 15 s, for a crash-consistent copy",
  },
};

export function assertFreezeHasVolumes(args: Invocation['args']): void {
  if (args.isSet('freeze') === true && args.isSet('volumes') !== true) {
    throw wrongUsage('--freeze needs --volumes.');
  }
}

/** An argument may name a claim with its kind, as in `pvc/db`. */
export const claimNameOf = (argument: string): string =>
  argument.replace(/^(pvc|persistentvolumeclaims?)\//, '');

export const openTrashContext = async ({
  args,
  terminal,
  session,
}: Pick<Invocation, 'args' | 'terminal' | 'session'>): Promise<TrashContext> => ({
  ...(await session()),
  terminal,
  isOneZone: args.text('zone') !== undefined,
});
