// `skein leave`: a peer drains its node, hands over its vote, leaves the cluster and exits.

import type { Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { localClaims } from '../../storage/local-data.ts';
import { moveVolumesOff } from '../../storage/volume-moves.ts';

/** The peer answers only after it has left: it hands over its images, and waits for its pods to end. */
const LEAVE_TIMEOUT_MS = 300_000;

export const leaveCommand: Command = {
  name: 'leave',
  summary: 'Drain a peer and remove it from the cluster permanently',
  usage: '[--peer URL]',
  flags: {
    'move-volumes': { help: 'first move the claims whose data is only here to other machines' },
    'leave-data': {
      help: 'leave even if claims or images have their only data here; the data stays',
    },
  },
  asksPeer: true,
  examples: ['skein leave --peer peer-3'],
  run: async ({ args, terminal, session }) => {
    if (args.positionals.length > 0) {
      throw wrongUsage('Specify the peer with --peer: `skein leave --peer NAME`.', 'leave');
    }
    const { client, resources } = await session();
    const { status } = await client.api.peerStatuses.get('self');
    const isWitness = status.witnesses?.includes(status.name) === true;
    if (args.isSet('move-volumes') === true) await moveVolumesOff(client, status.name, terminal);
    const claims = await localClaims(client, await resources(), status.name);
    if (claims !== '' && args.isSet('leave-data') !== true) {
      throw refused(
        `These claims have their data on ${status.name} only, and it stays behind when the peer leaves:\n${claims}Add --move-volumes to take them to other machines, or --leave-data to go without them.`,
      );
    }
    const first = isWitness ? 'it gives up its vote' : 'its pods are moved';
    terminal.err(`${status.name} is leaving: ${first}, then it exits…\n`);
    await client.json({
      method: 'POST',
      path: '/apis/skein.dev/v1/leaves',
      body: {
        apiVersion: 'skein.dev/v1',
        kind: 'Leave',
        spec: { leaveData: args.isSet('leave-data') === true },
      },
      timeoutMs: LEAVE_TIMEOUT_MS,
    });
    terminal.out(`${status.name} left\n`);
  },
};
