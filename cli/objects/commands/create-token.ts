// `skein create token NAME`: prints a token with which a program can use the API as a service account.

import { lifetimeFlag, namespaceFlag, type Command } from '../../shell/command.ts';
import { pathOf } from '../../client/resources.ts';
import { onlyArgument, optionalSecondsFlag } from '../../shell/argument-checks.ts';

const NAME = 'create token';
const CLOCK_SKEW_SECONDS = 3_600;

interface TokenRequest {
  readonly status: { readonly token: string; readonly expirationTimestamp: string };
}

export const createTokenCommand: Command = {
  name: NAME,
  summary: 'Print a new token of a service account',
  usage: 'SERVICEACCOUNT',
  flags: {
    ...lifetimeFlag('duration', 'how long the token is valid: 10m, 24h'),
    audience: { value: 'NAME', repeatable: true, help: 'audience of the token (default: the API)' },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: ['skein create token robot --duration 24h'],
  run: async ({ args, terminal, session }) => {
    const account = onlyArgument(
      args,
      `Specify one service account, not ${args.positionals.length}.`,
    );
    const expirationSeconds = optionalSecondsFlag(args, 'duration', { allowsZero: true });
    const audiences = args.texts('audience');
    const { client, resources, namespace } = await session();
    const accounts = (await resources()).named('serviceaccounts');
    const { status } = await client.json<TokenRequest>({
      method: 'POST',
      path: pathOf(accounts, namespace, account, 'token'),
      body: {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { expirationSeconds, ...(audiences.length === 0 ? {} : { audiences }) },
      },
    });
    terminal.out(`${status.token}\n`);
    const grantedSeconds = (Date.parse(status.expirationTimestamp) - client.clock.wallMs()) / 1_000;
    if (grantedSeconds < (expirationSeconds ?? 0) - CLOCK_SKEW_SECONDS) {
      terminal.err(
        `The cluster limits the lifetime of tokens: this one expires at ${status.expirationTimestamp}.\n`,
      );
    }
  },
};
