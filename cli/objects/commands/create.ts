// `skein create`: creates objects from files or from a few flags.

import { filedObjects } from '../apply/file-flags.ts';
import { eachOf, namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { accessMakers } from '../create/access-makers.ts';
import { dataMakers } from '../create/data-makers.ts';
import { createCommandOf } from '../create/maker-flags.ts';
import { networkMakers } from '../create/network-makers.ts';
import { policyMakers } from '../create/policy-makers.ts';
import { workloadMakers } from '../create/workload-makers.ts';
import { writeFlags, writeOptionsOf, makeObject } from '../write-flags.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { fileFlags } from './apply.ts';
import { createTokenCommand } from './create-token.ts';

const makers = [
  ...workloadMakers,
  ...dataMakers,
  ...networkMakers,
  ...policyMakers,
  ...accessMakers,
];

function checkWords({ args }: Invocation): void {
  const [arg] = args.positionals;
  if (arg === undefined) return;
  const known = [...makers.map(({ kind }) => kind), 'token'].join(', ');
  throw wrongUsage(
    `\`skein create\` cannot create ${JSON.stringify(arg)} from flags. It supports: ${known}. ` +
      'For other kinds, use -f FILE.',
    'create',
  );
}

const createFromFiles: Command = {
  name: 'create',
  summary: 'Create the objects of a file; fails for those that exist',
  usage: '-f FILE',
  flags: { ...fileFlags, ...namespaceFlag, ...writeFlags },
  asksPeer: true,
  examples: [
    'skein create -f examples/hello.yaml',
    'skein create deployment web --image nginx --dry-run=client -o yaml',
  ],
  run: async (invocation) => {
    checkWords(invocation);
    const writeOptions = writeOptionsOf(invocation);
    await eachOf(
      invocation,
      await filedObjects(invocation, { mayLackName: true }),
      async ({ manifest, resource, namespace }) => {
        const metadata = manifest.object['metadata'] as object;
        const inside = resource.namespaced ? { namespace } : {};
        const object = { ...manifest.object, metadata: { ...metadata, ...inside } };
        await makeObject(invocation, writeOptions, { resource, object });
      },
      ({ manifest }) => `${manifest.source}: `,
    );
  },
};

export const createCommands: readonly Command[] = [
  createFromFiles,
  ...makers.map(createCommandOf),
  createTokenCommand,
];
