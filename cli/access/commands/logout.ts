// `skein logout`: ends the login of `skein login` at the cluster, and deletes its files.

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { createClient } from '../../client/client.ts';
import {
  choosePeers,
  readKubeconfig,
  type PeerAccess,
} from '../../client/kubeconfig/kubeconfig.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { asFailure, CommandFailure, refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { isLoginText, sessionFileOf, usualLoginFile } from '../login-files.ts';
import { revoke } from '../revocation.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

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

async function endLogin(peers: readonly PeerAccess[], terminal: Terminal): Promise<void> {
  const client = createClient({
    peers,
    mayMoveOn: true,
    note: (text) => terminal.err(`${text}\n`),
    ports: terminal.ports,
  });
  try {
    await revoke({ client, terminal }, 'logins', 'current');
  } catch (error) {
    // The login has ended already.
    if (asFailure(error).status?.code !== 401) throw error;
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
    const { peers } = choosePeers(readKubeconfig(path), { peer: args.text('peer') });
    if (peers[0]!.program !== undefined) {
      terminal.err('Your session at the OIDC provider continues until you sign out there.\n');
    } else {
      await endLogin(peers, terminal).catch((error: unknown) => {
        const { exitCode, message } = asFailure(error);
        if (args.isSet('force') !== true) {
          throw new CommandFailure(
            exitCode,
            `${message}\nThe login has not ended. Try again, or only delete its file with --force.`,
          );
        }
        terminal.err(
          `Warning: the login has not ended, so a copy of its file still works: ${message}\n`,
        );
      });
    }
    for (const file of [sessionFileOf(path), path]) rmSync(file, { force: true });
    terminal.out(`Signed out, and deleted ${path}.\n`);
  },
};
