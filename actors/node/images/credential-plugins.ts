// Adapter: reads a kubelet's CredentialProviderConfig, and runs the programs that it names.

import { accessSync, constants, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  captureProgram,
  failed,
  ok,
  readYaml,
  SkeinError,
  unwrap,
} from '../../../runtime/index.ts';
import { credentialProviderConfig } from './credential-providers.ts';
import type { CredentialPlugins, CredentialProvider } from './credential-providers.ts';

/** As in the kubelet. */
const PLUGIN_TIMEOUT_MS = 60_000;

export interface CredentialProviderPaths {
  /** A file, or a directory of .yaml, .yml and .json files. */
  readonly config: string;
  /** The directory with the programs. */
  readonly programs: string;
}

function providersIn(file: string): readonly CredentialProvider[] {
  const [document] = unwrap(readYaml(readFileSync(file, 'utf8')));
  const { data, error } = credentialProviderConfig.safeParse(document);
  if (data !== undefined) return data.providers;
  const { path, message } = error.issues[0]!;
  throw new Error(`${path.join('.')}: ${message}`);
}

/** Throws `invalid` for a configuration that cannot be used, or that names a missing program. */
export function openCredentialPlugins({
  config,
  programs,
}: CredentialProviderPaths): CredentialPlugins {
  let providers: readonly CredentialProvider[];
  try {
    const names = statSync(config).isDirectory()
      ? readdirSync(config).filter((name) => /\.(ya?ml|json)$/.test(name))
      : [''];
    providers = names.sort().flatMap((name) => providersIn(join(config, name)));
    if (providers.length === 0) throw new Error('it has no .yaml, .yml or .json file');
    for (const { name } of providers) accessSync(join(programs, name), constants.X_OK);
  } catch (error) {
    const why = `cannot use ${config} for image credential providers: ${(error as Error).message}`;
    throw new SkeinError('invalid', why, { path: config });
  }
  return {
    providers,
    run: async ({ name, args, env: variables }, input) => {
      const env = Object.fromEntries((variables ?? []).map((one) => [one.name, one.value]));
      const options = { input, env, timeoutMs: PLUGIN_TIMEOUT_MS };
      const exit = await captureProgram(join(programs, name), args ?? [], options);
      if (!exit.ok) return exit;
      // The standard output may contain a password, so it is never part of an error.
      const { exitCode, stdout, stderr } = exit.value;
      if (exitCode === 0) return ok(stdout.toString());
      return failed(new SkeinError('unavailable', `exit code ${exitCode}: ${stderr.trim()}`));
    },
  };
}
