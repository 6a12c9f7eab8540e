// `skein authority rotate`: replaces the keys that sign the cluster's certificates and tokens, in two parts.
//
//   rotate           --> old and new are trusted, new ones are handed out: print your kubeconfigs anew
//   rotate --finish  --> the old ones end

import { setTimeout as delay } from 'node:timers/promises';
import type { Client } from '../../client/client.ts';
import type { Command } from '../../shell/command.ts';
import { EXIT, refused, wrongUsage } from '../../shell/failure.ts';

const NAME = 'authority rotate';
const PATH = '/apis/skein.dev/v1/authorityrotations';
const POLL_INTERVAL_MS = 500;
/** After this many polls, the command says which peers it waits for. */
const QUIET_POLLS = 20;

interface Rotation {
  readonly status: {
    readonly step: 'none' | 'trusted' | 'signing' | 'serving';
    readonly authority?: string;
    readonly waitingFor: readonly string[];
    readonly away: readonly string[];
  };
}

const BEGUN = `The new certificate authority now signs, and the old one is still trusted. Before you revoke it:
  - print all kubeconfigs again: skein kubeconfig > config
  - replace the tokens from \`skein token create\`
  - restart pods that use the API, since most read its certificate only once
Then revoke it: skein authority rotate --finish
`;

/**
 * An old kubeconfig would stop working together with the old keys, before the user could use it to print a new
 * kubeconfig.
 */
async function checkKubeconfig(client: Client): Promise<void> {
  const { status } = await client.json<Rotation>({ path: `${PATH}/current` });
  const { authority } = client.peer();
  if (status.authority === undefined || authority === undefined) return;
  if (authority.includes(status.authority.trim())) return;
  throw refused(
    'This kubeconfig predates the new certificate authority and would stop working. Print a new one first: skein kubeconfig > config',
  );
}

async function untilStep(
  client: Client,
  isThere: (status: Rotation['status']) => boolean,
): Promise<Rotation['status']> {
  for (let polls = 0; ; polls++) {
    const { status } = await client.json<Rotation>({ path: `${PATH}/current` });
    if (isThere(status)) return status;
    if (polls >= QUIET_POLLS && status.waitingFor.length > 0) {
      client.note(
        `Waiting for these peers to renew their certificates: ${status.waitingFor.join(', ')}`,
      );
    }
    await delay(POLL_INTERVAL_MS);
  }
}

export const authorityRotateCommand: Command = {
  name: NAME,
  summary: 'Replace the keys that sign certificates and tokens',
  usage: '[--finish]',
  flags: {
    finish: { help: 'revoke the old keys, and the kubeconfigs and tokens that they signed' },
  },
  asksPeer: true,
  examples: ['skein authority rotate', 'skein authority rotate --finish'],
  run: async ({ args, terminal, session }) => {
    if (args.positionals.length > 0) {
      throw wrongUsage('`skein authority rotate` takes no arguments.', NAME);
    }
    const finish = args.isSet('finish') === true;
    const { client } = await session();
    if (finish) await checkKubeconfig(client);
    await client.json({
      method: 'POST',
      path: PATH,
      body: { apiVersion: 'skein.dev/v1', kind: 'AuthorityRotation', spec: { finish } },
    });
    const { away } = await untilStep(client, ({ step, waitingFor }) =>
      finish ? step === 'none' : step === 'signing' && waitingFor.length === 0,
    );
    terminal.out(finish ? 'The old certificate authority is no longer trusted.\n' : BEGUN);
    if (away.length > 0)
      terminal.err(
        `These peers are unreachable, and get new certificates when they return: ${away.join(', ')}\n`,
      );
    return EXIT.done;
  },
};
