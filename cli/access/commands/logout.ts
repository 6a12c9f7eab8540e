// `skein logout`: ends the login of `skein login` at the cluster, and deletes its files.

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { createClient } from '../../client/client.ts';
import {
  choosePeers,
  readKubeconfig,
  type Kubeconfig,
  type PeerAccess,
} from '../../client/kubeconfig/kubeconfig.ts';
import { ALL_ZONES_SERVER_NAME, zoneOfServerName } from '../../client/zones/zone-choice.ts';
import { zoneContexts } from '../../client/zones/zone-failover.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { asFailure, CommandFailure, refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { isLoginText, sessionFileOf, usualLoginFile } from '../../client/kubeconfig/login-files.ts';
import { revoke } from '../revocation.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';
import { warningLine } from '../../shell/warnings.ts';

/** A file that the user has named is the only candidate. Other credentials are never deleted. */
function findLoginFile({ args, terminal }: Invocation): string {
  const { environment, directory, home } = terminal;
  const named = args.text('kubeconfig') ?? (environment['SKEIN_KUBECONFIG'] || undefined);
  const listed = (environment['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  const paths = (named === undefined ? [usualLoginFile(home), ...listed] : [named]).map((path) =>
    resolve(directory, path),
  );
  const found = paths.find((path) => existsSync(path) && isLoginText(readFileSync(path, 'utf8')));
  if (found !== undefined) return found;
  throw refused(`There is no login of \`skein login\` in ${paths.join(' or ')}.`);
}

/** The peers of each zone: a login may be signed in to several. */
function peersByZone(
  file: Kubeconfig,
  peer: string | undefined,
): readonly (readonly PeerAccess[])[] {
  const { peers } = choosePeers(file, { peer });
  const own = zoneOfServerName(peers[0]!.serverName);
  const others = [...zoneContexts(file.peers, peers[0]!)].filter(([zone]) => zone !== own);
  const isOfAll = peers[0]!.serverName === ALL_ZONES_SERVER_NAME;
  return [...(isOfAll ? [] : [peers]), ...others.map(([, accesses]) => accesses)];
}

async function endLogin(
  peers: readonly PeerAccess[],
  terminal: Terminal,
  isOneOfSeveral: boolean,
): Promise<void> {
  const client = createClient({
    peers,
    mayMoveOn: true,
    note: (text) => terminal.err(`${text}\n`),
    ports: terminal.ports,
  });
  try {
    await revoke({ client, terminal }, 'logins', 'current');
  } catch (error) {
    // The login has ended already, or belongs to another zone.
    const code = asFailure(error).status?.code;
    if (code !== 401 && !(isOneOfSeveral && code === 400)) throw error;
  } finally {
    client.close();
  }
}

export const logoutCommand: Command = {
  name: 'logout',
  summary: 'End the login of `skein login`, and delete its kubeconfig',
  usage: '',
  flags: {
    kubeconfig: { value: 'FILE', help: "the login's file (default: ~/.skein/kubeconfig)" },
    peer: { value: 'URL', help: 'ask this peer: HOST:PORT or https://HOST:PORT' },
    force: { help: 'delete the file even if the cluster cannot end the login' },
  },
  asksPeer: false,
  examples: ['skein logout'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    expectNoArguments(args);
    const path = findLoginFile(invocation);
    const zones = peersByZone(readKubeconfig(path), args.text('peer'));
    if (zones[0]![0]!.program !== undefined) {
      terminal.err('Your session at the OIDC provider continues until you sign out there.\n');
    } else {
      const ended = await Promise.allSettled(
        zones.map((peers) => endLogin(peers, terminal, zones.length > 1)),
      );
      for (const outcome of ended) {
        if (outcome.status === 'fulfilled') continue;
        const { exitCode, message } = asFailure(outcome.reason);
        if (args.isSet('force') !== true) {
          throw new CommandFailure(
            exitCode,
            `${message}\nThe login has not ended. Try again, or only delete its file with --force.`,
          );
        }
        terminal.err(
          warningLine(
            'forced-logout',
            `the login has not ended, so a copy of its file still works: ${message}`,
          ),
        );
      }
    }
    for (const file of [sessionFileOf(path), path]) rmSync(file, { force: true });
    terminal.out(`Signed out, and deleted ${path}.\n`);
  },
};
