// `skein label` and `skein annotate`: set and remove labels and annotations of objects.

import { namespaceFlag, selectorFlag, type Command, type Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { fullName, targetsOf, type Resource, type Resources } from '../../client/resources.ts';
import type { Session } from '../../client/session.ts';
import type { ApiObject } from '../../client/watch.ts';
import { collectionOf } from '../../client/any-kind.ts';

type Field = 'labels' | 'annotations';

/** The new values of labels or annotations; null removes the key. */
type Changes = Readonly<Record<string, string | null>>;

interface LabelRequest {
  readonly args: readonly string[];
  readonly changes: Changes;
}

const isChange = (arg: string): boolean => arg.includes('=') || /[^-]-$/.test(arg);

/** Separates the arguments `KIND NAME k=v other-` into objects and changes. */
export function parseChanges(positionals: readonly string[]): LabelRequest {
  const first = positionals.findIndex(isChange);
  const objectArgs = first < 0 ? positionals : positionals.slice(0, first);
  const wanted = first < 0 ? [] : positionals.slice(first);
  const changes: Record<string, string | null> = {};
  for (const arg of wanted) {
    if (!isChange(arg)) {
      throw wrongUsage(`${JSON.stringify(arg)} follows a change: list the objects first.`);
    }
    const at = arg.indexOf('=');
    const key = at < 0 ? arg.slice(0, -1) : arg.slice(0, at);
    if (key === '') throw wrongUsage(`${JSON.stringify(arg)} has no key.`);
    if (Object.hasOwn(changes, key)) throw wrongUsage(`${key} is changed twice.`);
    changes[key] = at < 0 ? null : arg.slice(at + 1);
  }
  if (wanted.length === 0) {
    throw wrongUsage('Specify a change: KEY=VALUE sets a key, KEY- removes it.');
  }
  return { args: objectArgs, changes };
}

interface Found {
  readonly resource: Resource;
  readonly object: ApiObject;
}

async function findObjects(
  { args }: Invocation,
  { client, namespace }: Session,
  resources: Resources,
  objectArgs: readonly string[],
): Promise<readonly Found[]> {
  const labelSelector = args.text('selector');
  const found: Found[] = [];
  for (const { resource, name } of targetsOf(resources, objectArgs)) {
    const objects = collectionOf(client, resource, namespace);
    if (name !== '') found.push({ resource, object: await objects.get(name) });
    else if (labelSelector === undefined && args.isSet('all') !== true) {
      throw wrongUsage(`Specify ${resource.plural} by name, with -l, or with --all.`);
    } else {
      const list = await objects.list({ query: { labelSelector } });
      found.push(...list.map((object) => ({ resource, object })));
    }
  }
  return found;
}

/** Refuses to replace a value without --overwrite, as kubectl does. */
function checkOverwrite(found: Found, field: Field, changes: Changes, mayOverwrite: boolean): void {
  const now = found.object.metadata?.[field] ?? {};
  for (const [key, value] of Object.entries(changes)) {
    const before = now[key];
    if (value === null || before === undefined || before === value || mayOverwrite) continue;
    throw refused(
      `${fullName(found.resource, found.object.metadata?.name ?? '')} has ${key}=${before} ` +
        'already. Use --overwrite to replace it.',
    );
  }
}

function changing(command: string, field: Field, done: string): Command {
  return {
    name: command,
    summary: `Set or remove ${field} of objects`,
    usage: 'KIND NAME… KEY=VALUE… KEY-…',
    flags: {
      overwrite: { help: 'replace values that differ' },
      all: { help: 'all objects of the kind in the namespace' },
      ...selectorFlag,
      ...namespaceFlag,
    },
    asksPeer: true,
    examples: [`skein ${command} node peer-2 skein.dev/rack=b`, `skein ${command} pods --all old-`],
    run: async (invocation) => {
      const { args, terminal } = invocation;
      const { args: words, changes } = parseChanges(args.positionals);
      const session = await invocation.session();
      const resources = await session.resources();
      const found = await findObjects(invocation, session, resources, words);
      for (const one of found) {
        checkOverwrite(one, field, changes, args.isSet('overwrite') === true);
      }
      for (const { resource, object } of found) {
        const { name = '', namespace = '' } = object.metadata ?? {};
        const now = object.metadata?.[field] ?? {};
        const isChanged = Object.entries(changes).some(
          ([key, value]) => (now[key] ?? null) !== value,
        );
        const objects = collectionOf(session.client, resource, namespace);
        if (isChanged) await objects.patch(name, { metadata: { [field]: changes } });
        terminal.out(`${fullName(resource, name)} ${isChanged ? done : `not ${done}`}\n`);
      }
    },
  };
}

export const labelCommand = changing('label', 'labels', 'labeled');
export const annotateCommand = changing('annotate', 'annotations', 'annotated');
