// `skein create`: creates objects from files or from a few flags.

import { filedObjects, fileFlags } from '../apply/file-flags.ts';
import { eachOf, namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { accessMakers } from '../create/access-makers.ts';
import { dataMakers } from '../create/data-makers.ts';
import { networkMakers } from '../create/network-makers.ts';
import { policyMakers } from '../create/policy-makers.ts';
import { workloadMakers } from '../create/workload-makers.ts';
import { writeFlags, writeOptionsOf } from '../write-flags.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { makeObject, makeBuilt } from '../create/create-objects.ts';
import { type Maker, namespaceOf } from '../create/maker-flags.ts';

const makers = [
  ...workloadMakers,
  ...dataMakers,
  ...networkMakers,
  ...policyMakers,
  ...accessMakers,
];

function wordsOf({ args }: Invocation, { types }: Maker): readonly [string, string] {
  const positionals = args.positionals;
  if (types === undefined) {
    if (positionals.length === 1) return ['', positionals[0]!];
    throw wrongUsage(`Specify one NAME, not ${positionals.length}.`);
  }
  const [type = '', name] = positionals;
  if (!types.includes(type)) {
    const what =
      type === '' ? 'Specify a type' : `Unknown type ${JSON.stringify(type)}. Use one of`;
    throw wrongUsage(`${what}: ${types.join(', ')}.`.replace('of:', 'of'));
  }
  if (name !== undefined && positionals.length === 2) return [type, name];
  throw wrongUsage(`Specify one NAME after ${type}, not ${positionals.length - 1}.`);
}

/** Makes the `create` command for one kind. */
function createCommandOf(maker: Maker): Command {
  const { kind, aliases = [], types, namespaced = true } = maker;
  const choice = types === undefined ? '' : `${types.join('|')} `;
  return {
    name: `create ${kind}`,
    aliases: aliases.map((alias) => `create ${alias}`),
    summary: maker.summary,
    usage: `${choice}NAME${maker.usage === undefined ? '' : ` ${maker.usage}`}`,
    flags: { ...maker.flags, ...(namespaced ? namespaceFlag : {}), ...writeFlags },
    asksPeer: true,
    examples: maker.examples,
    run: async (invocation) => {
      const [type, name] = wordsOf(invocation, maker);
      const command = invocation.command.name;
      const { args } = invocation;
      const object = await maker.make({ command, name, args, invocation }, type);
      const metadata = { ...namespaceOf({ args }), ...object.metadata, name };
      await makeBuilt(invocation.session, [{ ...object, metadata }], writeOptionsOf(invocation));
    },
  };
}

function checkWords({ args }: Invocation): void {
  const [arg] = args.positionals;
  if (arg === undefined) return;
  const known = [...makers.map(({ kind }) => kind), 'token'].join(', ');
  throw wrongUsage(
    `\`skein create\` cannot create ${JSON.stringify(arg)} from flags. It supports: ${known}. ` +
      'For other kinds, use -f FILE.',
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
        await makeObject(invocation.session, writeOptions, { resource, object });
      },
      ({ manifest }) => `${manifest.source}: `,
    );
  },
};

export const createCommands: readonly Command[] = [createFromFiles, ...makers.map(createCommandOf)];
