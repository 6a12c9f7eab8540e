// `skein scale KIND/NAME --replicas N`: sets the number of replicas.

import { namespaceFlag, type Command } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { fullName, targetsOf } from '../../client/resources.ts';
import { collectionOf } from '../../client/any-kind.ts';

const REPLICAS_LIMIT = 2 ** 31 - 1;

export const scaleCommand: Command = {
  name: 'scale',
  summary: 'Set the number of replicas of a workload',
  usage: 'KIND/NAME… --replicas N',
  flags: {
    replicas: { value: 'N', help: 'how many' },
    'current-replicas': { value: 'N', help: 'only if this is the current number' },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: ['skein scale deploy/hello --replicas 6'],
  run: async ({ args, terminal, session }) => {
    const replicas = args.count('replicas');
    if (replicas === undefined || replicas > REPLICAS_LIMIT) {
      throw wrongUsage('Specify the number of replicas with --replicas N.');
    }
    const current = args.count('current-replicas');
    const { client, resources, namespace } = await session();
    const targets = targetsOf(await resources(), args.positionals);
    for (const { resource, name } of targets) {
      if (name === '') throw wrongUsage(`Specify ${resource.plural} by name.`);
      const objects = collectionOf(client, resource, namespace);
      const before = await objects.get(name, { subresource: 'scale' });
      const has = before.spec?.replicas ?? 0;
      if (current !== undefined && has !== current) {
        throw refused(`${fullName(resource, name)} has ${has} replicas, not ${current}.`);
      }
      const version = before.metadata?.resourceVersion;
      const metadata = current === undefined ? {} : { metadata: { resourceVersion: version } };
      await objects.patch(name, { ...metadata, spec: { replicas } }, { subresource: 'scale' });
      terminal.out(`${fullName(resource, name)} scaled\n`);
    }
  },
};
