// The flag that names the data directory of a stopped peer.

import { resolve } from 'node:path';
import { defaultDataDirectory } from '../../client/kubeconfig/kubeconfig.ts';
import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';
import type { Terminal } from '../../shell/terminal.ts';

export const dataFlag: FlagDefinitions = {
  data: { value: 'DIR', help: 'where the peer keeps its data, as given to `skein up`' },
};

/** The data directory from the flag, or the default data directory. */
export const dataDirectory = (args: Arguments, terminal: Terminal): string =>
  resolve(terminal.directory, args.text('data') ?? defaultDataDirectory(terminal));
