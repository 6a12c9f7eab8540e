// `skein drain NODE`: cordons a node and evicts its pods, which are replaced elsewhere.

import type { Command } from '../../shell/command.ts';
import { DRAIN_TIMEOUT_SECONDS, drainNodes } from '../draining.ts';
import { nodeNames } from '../node-flags.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';

export const drainCommand: Command = {
  name: 'drain',
  summary: 'Cordon a node, evict its pods, and move Raft leadership away',
  usage: 'NODE…',
  flags: {
    force: { help: 'also pods without a controller: nothing replaces them' },
    'ignore-daemonsets': { help: 'leave pods of daemon sets where they are' },
    'delete-emptydir-data': { help: 'also pods whose emptyDir volumes are lost' },
    'move-volumes': {
      help: 'first move the claims whose data is only on the node to other machines',
    },
    'grace-period': { value: 'SECONDS', help: 'termination grace period of pods' },
    'pod-selector': { value: 'SELECTOR', help: 'only pods with these labels' },
    timeout: {
      value: 'TIME',
      help: `how long to try, apart from moves (default: ${DRAIN_TIMEOUT_SECONDS}s)`,
    },
  },
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    const nodes = nodeNames(args.positionals);
    const seconds = secondsFlag(args, 'timeout', `${DRAIN_TIMEOUT_SECONDS}s`, { allowsZero: true });
    const options = {
      machines: nodes,
      timeoutSeconds: seconds,
      force: args.isSet('force') === true,
      ignoresDaemonSets: args.isSet('ignore-daemonsets') === true,
      deletesEmptyDirs: args.isSet('delete-emptydir-data') === true,
      movesVolumes: args.isSet('move-volumes') === true,
      podSelector: args.text('pod-selector'),
      gracePeriodSeconds: args.count('grace-period'),
    };
    await drainNodes({ client: (await session()).client, terminal }, options);
  },
};
