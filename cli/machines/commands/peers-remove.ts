// `skein peers remove`: ends another peer's membership in the cluster, whether it is running or not.

import type { Client } from '../../client/client.ts';
import type { Command } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { handOverImages, leaveDataFlag } from '../../images/image-handover.ts';
import { fetchForecast } from '../../output/forecast-text.ts';
import { lostClaimRemedy } from '../../../actors/index.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

const REJOIN_HINT =
  'If the machine still has its disk, keep the claims instead: see "Joining again as a new peer" in docs/guides/recovery.md.\n';

/**
 * Describes the claims whose data was on the removed node. Also empty if the user may not read forecasts, or the client
 * was connected to the removed peer; `skein doctor` reports the claims then.
 */
async function lostClaimsText(client: Client, node: string): Promise<string> {
  const { claims = [] } =
    (await fetchForecast(client, 'machine', node).catch(() => undefined)) ?? {};
  if (claims.length === 0) return '';
  const failovers = claims
    .filter(({ loses }) => loses === 'recent')
    .map(
      ({ namespace, name, why, remedy }) =>
        `Claim ${namespace}/${name} was on it, and ${why}. Unless that zone has taken over, run: ${remedy}\n`,
    );
  const lines = claims
    .filter(({ loses }) => loses === 'all')
    .map(
      ({ namespace, name: claim }) =>
        `The data of claim ${namespace}/${claim} was on it, so its pods cannot start: ${lostClaimRemedy({ namespace, claim })}.\n`,
    );
  return [...failovers, ...lines, ...(lines.length === 0 ? [] : [REJOIN_HINT])].join('');
}

export const peersRemoveCommand: Command = {
  name: 'peers remove',
  summary: 'End the membership of a peer, dead or alive',
  usage: 'NAME',
  flags: leaveDataFlag,
  asksPeer: true,
  examples: ['skein peers', 'skein peers remove peer-3', 'skein --peer peer-1 peers remove peer-3'],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const name = onlyArgument(args, 'Specify one peer: `skein peers` lists them.');
    const { client, updateLogin } = await session();
    await handOverImages({ client, terminal }, { node: name }, args.isSet('leave-data') === true);
    await client.api.peers.delete(name);
    terminal.out(`${name} removed\n`);
    terminal.err(
      'The peer is no longer a member, and its pods are rescheduled. It can rejoin only with a new token.\n',
    );
    terminal.err(await lostClaimsText(client, name));
    await updateLogin();
    return EXIT.done;
  },
};
