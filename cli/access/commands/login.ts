// `skein login`: turns an invitation, or a sign-in at the cluster's OIDC provider, into a kubeconfig.

import { resolve } from 'node:path';
import type { Command } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { freshSession } from '../oidc-login.ts';
import { EXEC_VERSION, OIDC_RETURN_PORT, logIn } from '../logging-in.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

export const loginCommand: Command = {
  name: 'login',
  summary: 'Sign in with an invitation or an OIDC provider, and write a kubeconfig',
  usage: 'LINK',
  flags: {
    kubeconfig: { value: 'FILE', help: 'the file to write (default: ~/.skein/kubeconfig)' },
    issuer: {
      value: 'URL',
      help: 'with OIDC: the provider (default: the first that is for people)',
    },
    port: {
      value: 'PORT',
      help: `with OIDC: the local port to return to (default: ${OIDC_RETURN_PORT})`,
    },
  },
  asksPeer: false,
  examples: ['skein login LINK', 'skein login https://skein.example.org'],
  run: async ({ args, terminal }) => {
    const link = onlyArgument(args, 'Specify one link.');
    await logIn(terminal, {
      link,
      file: args.text('kubeconfig'),
      issuer: args.text('issuer'),
      port: args.count('port'),
    });
  },
};

export const loginTokenCommand: Command = {
  name: 'login token',
  summary:
    'Print a fresh OIDC token as an ExecCredential; the kubeconfig of `skein login` runs this',
  usage: 'FILE',
  flags: {},
  asksPeer: false,
  run: async ({ args, terminal }) => {
    if (args.positionals.length !== 1) throw wrongUsage('Specify one file.');
    const session = await freshSession(resolve(terminal.directory, args.positionals[0]!));
    const expirationTimestamp = new Date(session.expiresAtMs).toISOString();
    const status = { token: session.idToken, expirationTimestamp };
    terminal.out(
      `${JSON.stringify({ apiVersion: EXEC_VERSION, kind: 'ExecCredential', status })}\n`,
    );
  },
};
