// The flags and arguments that the commands for volumes share.

import type { Invocation } from '../shell/command.ts';
import type { TrashContext } from './deleted-volumes.ts';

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
