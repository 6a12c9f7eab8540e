// The flags with which a backup, single or scheduled, includes the data of volumes.

import type { Invocation } from '../shell/command.ts';
import { wrongUsage } from '../shell/failure.ts';
import type { FlagDefinitions } from '../shell/flags.ts';

export const volumeFlags: FlagDefinitions = {
  volumes: { help: 'with the files of all claims, in FILE.volumes' },
  freeze: {
    help: "with --volumes: pause each claim's pods, up to 15 s, for a crash-consistent copy",
  },
};

export function assertFreezeHasVolumes(args: Invocation['args'], command: string): void {
  if (args.isSet('freeze') === true && args.isSet('volumes') !== true) {
    throw wrongUsage('--freeze needs --volumes.', command);
  }
}
