// The flags of `up` and `join` for image credential providers, which have the kubelet's names.

import { resolve } from 'node:path';
import type { HostOptions } from '../../../actors/index.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';

const CONFIG = 'image-credential-provider-config';
const PROGRAMS = 'image-credential-provider-bin-dir';

export const credentialProviderFlags: FlagDefinitions = {
  [CONFIG]: { value: 'FILE', help: "a kubelet's CredentialProviderConfig" },
  [PROGRAMS]: { value: 'DIR', help: 'directory with the programs that it names' },
};

/** Paths are relative to `directory`. Throws a usage error. */
export function credentialProvidersOf(
  args: Arguments,
  directory: string,
): HostOptions['credentialProviders'] {
  const config = args.text(CONFIG);
  const programs = args.text(PROGRAMS);
  if (config === undefined && programs === undefined) return undefined;
  if (config === undefined || programs === undefined) {
    throw wrongUsage(`Give both --${CONFIG} and --${PROGRAMS}.`);
  }
  return { config: resolve(directory, config), programs: resolve(directory, programs) };
}
