// Parses the flags of `skein install`, whose meaning depends on the service and the peer that the machine has.

import { resolve } from 'node:path';
import { readStoredPeer } from '../../../actors/index.ts';
import { createStreamLogger, createSystemClock } from '../../../runtime/index.ts';
import type { Arguments } from '../../shell/flags.ts';
import type { InstallationRequest } from './installation.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { defaultDataDirectory } from '../../client/kubeconfig/kubeconfig.ts';
import { hostOptions } from '../host/host-flags.ts';
import { lastingFlags, mergeFlags, parseUnitFlags, serviceChanges } from './service-flags.ts';
import { readUnit } from './systemd.ts';
import { refused } from '../../shell/failure.ts';

/** `merged` are the given flags together with those of the service. Changes nothing, and throws for a wrong flag. */
export async function parseInstallation(
  given: Arguments,
  terminal: Terminal,
): Promise<{ readonly request: InstallationRequest; readonly merged: Arguments }> {
  const unit = readUnit();
  const previous = parseUnitFlags(unit);
  const dataDirectoryIn = (args: Arguments): string =>
    resolve(terminal.directory, args.text('data') ?? defaultDataDirectory(terminal));
  const dataDirectory = dataDirectoryIn(mergeFlags(previous, given, false));
  if (unit !== undefined && dataDirectory !== dataDirectoryIn(previous)) {
    throw refused(
      `The data of this peer is in ${dataDirectoryIn(previous)}, not in ${dataDirectory}. To use another directory, run ` +
        '`skein uninstall` first, and move the data there if the peer is to keep it.',
    );
  }
  const stored = await readStoredPeer(dataDirectory);
  const merged = mergeFlags(previous, given, stored.state !== 'new');
  const log = createStreamLogger({
    stream: terminal.errStream,
    clock: createSystemClock(),
    level: 'warn',
  });
  const address = given.positionals[0] ?? merged.text('join');
  const options = await hostOptions(merged, address, terminal, log);
  const isService = unit !== undefined;
  const request = {
    options,
    stored,
    isService,
    changes: serviceChanges(isService ? previous : undefined, merged),
    flags: lastingFlags(merged, terminal.directory, options.dataDirectory),
    announcedAddress: merged.texts('announce')[0],
    isConfirmed: given.isSet('yes') === true,
    opensFirewall: given.isSet('open-firewall') === true,
    onlyPrepares: given.isSet('prepare') === true,
  };
  return { request, merged };
}
