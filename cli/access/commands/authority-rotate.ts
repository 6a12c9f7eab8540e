// `skein authority rotate`: replaces the keys that sign the cluster's certificates and tokens, in two parts.
//
//   rotate           --> old and new are trusted, new ones are handed out: print your kubeconfigs anew
//   rotate --finish  --> the old ones end

import type { Client } from '../../client/client.ts';
import type { Command } from '../../shell/command.ts';
import { EXIT, refused } from '../../shell/failure.ts';
import type { AuthorityRotation } from '../../../actors/index.ts';
import type { OperationContext } from '../../client/session.ts';
import { waitFor } from '../../client/waiting.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

const POLL_INTERVAL_MS = 500;
/** After this time, the command says which peers it waits for. */
const QUIET_MS = 10_000;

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
  const { status } = await client.api.authorityRotations.get('current');
  const { authority } = client.peer();
  if (status.authority === undefined || authority === undefined) return;
  if (authority.includes(status.authority.trim())) return;
  throw refused(
    'This kubeconfig predates the new certificate authority and would stop working. Print a new one first: skein kubeconfig > config',
  );
}

type RotationStatus = AuthorityRotation['status'];

const awaitStep = (
  { client, terminal }: OperationContext,
  until: (status: RotationStatus) => boolean,
): Promise<RotationStatus> =>
  waitFor(
    client,
    terminal.interrupted,
    async () => (await client.api.authorityRotations.get('current')).status,
    {
      until,
      intervalMs: POLL_INTERVAL_MS,
      progress: ({ waitingFor }, waitedMs) =>
        waitedMs < QUIET_MS || waitingFor.length === 0
          ? []
          : [`Waiting for these peers to renew their certificates: ${waitingFor.join(', ')}`],
    },
  );

export const authorityRotateCommand: Command = {
  name: 'authority rotate',
  summary: 'Replace the keys that sign certificates and tokens',
  usage: '[--finish]',
  flags: {
    finish: { help: 'revoke the old keys, and the kubeconfigs and tokens that they signed' },
  },
  asksPeer: true,
  examples: ['skein authority rotate', 'skein authority rotate --finish'],
  run: async ({ args, terminal, session }) => {
    expectNoArguments(args, '`skein authority rotate` takes no arguments.');
    const finish = args.isSet('finish') === true;
    const { client } = await session();
    if (finish) await checkKubeconfig(client);
    await client.api.authorityRotations.create({ spec: { finish } });
    const { away } = await awaitStep({ client, terminal }, ({ step, waitingFor }) =>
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
