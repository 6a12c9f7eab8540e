// `skein delete`: deletes objects from a file, by name or by labels, and waits until they are gone.

import { filedObjects, fileFlags } from '../apply/file-flags.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { eachOf, namespaceFlag, selectorFlag } from '../../shell/command.ts';
import { isNotFound, wrongUsage } from '../../shell/failure.ts';
import { fullName, targetsOf } from '../../client/resources.ts';
import { type DeleteTarget, type Deletion, awaitDeletions, deleteObject } from '../deletion.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';
import { collectionOf } from '../../client/any-kind.ts';
import { confirmErasure, type DeletedClaims } from '../erasure-warning.ts';

/** The time limit without --timeout, longer than common grace periods. */
const WAIT_LIMIT_SECONDS = 3_600;
/**
 * The propagation policies. Background, the default of Kubernetes' clients, deletes owners first and dependents
 * afterwards.
 */
const PROPAGATION = ['background', 'foreground', 'orphan'];

async function byFile(invocation: Invocation): Promise<readonly DeleteTarget[]> {
  const placed = await filedObjects(invocation);
  return placed.map((one) => ({ ...one, name: one.manifest.name }));
}

async function byWords(invocation: Invocation): Promise<readonly DeleteTarget[]> {
  const { args } = invocation;
  const { client, resources, namespace } = await invocation.session();
  const targets = targetsOf(await resources(), args.positionals);
  const isAll = args.isSet('all') === true;
  const labelSelector = args.text('selector');
  const doomed: DeleteTarget[] = [];
  for (const { resource, name } of targets) {
    if (name !== '') doomed.push({ resource, namespace, name });
    else if (!isAll && labelSelector === undefined) {
      throw wrongUsage(`Specify ${resource.plural} by name, with -l SELECTOR, or with --all.`);
    } else {
      const items = await collectionOf(client, resource, namespace).list({
        query: { labelSelector },
      });
      doomed.push(
        ...items.map(({ metadata }) => ({ resource, namespace, name: metadata?.name ?? '' })),
      );
    }
  }
  return doomed;
}

function claimsDeletedWith({ resource, namespace, name }: DeleteTarget): readonly DeletedClaims[] {
  if (resource.group !== '') return [];
  if (resource.kind === 'Namespace') return [{ namespace: name }];
  return resource.kind === 'PersistentVolumeClaim' ? [{ namespace, name }] : [];
}

function bodyOf({ args }: Invocation): Readonly<Record<string, unknown>> {
  const grace = args.isSet('now') === true ? 1 : args.count('grace-period');
  if (args.isSet('now') === true && args.text('grace-period') !== undefined) {
    throw wrongUsage('Give --now or --grace-period, not both.');
  }
  const cascade = args.text('cascade') ?? 'background';
  if (!PROPAGATION.includes(cascade)) {
    throw wrongUsage(`--cascade=${cascade} is not one of ${PROPAGATION.join(', ')}.`);
  }
  return {
    apiVersion: 'v1',
    kind: 'DeleteOptions',
    propagationPolicy: cascade[0]!.toUpperCase() + cascade.slice(1),
    ...(grace === undefined ? {} : { gracePeriodSeconds: grace }),
  };
}

function waitSeconds({ args }: Invocation): number {
  const timeout = args.text('timeout');
  if (timeout === undefined || timeout === '0s' || timeout === '0') return WAIT_LIMIT_SECONDS;
  return secondsFlag(args, 'timeout', timeout, { allowsZero: true });
}

export const deleteCommand: Command = {
  name: 'delete',
  summary: 'Delete objects and wait until they are gone',
  usage: '-f FILE | KIND NAME… | KIND -l SELECTOR',
  flags: {
    ...fileFlags,
    ...namespaceFlag,
    ...selectorFlag,
    all: { help: 'all objects of the kind in the namespace' },
    wait: { help: 'wait until they are gone (default; --wait=false does not)' },
    timeout: { value: 'TIME', help: 'how long to wait: 30s, 5m' },
    'grace-period': { value: 'SECONDS', help: 'termination grace period of pods' },
    now: { help: 'use a grace period of 1 second' },
    cascade: { value: 'HOW', help: 'background, foreground or orphan' },
    'ignore-not-found': { help: 'treat a missing object as deleted' },
  },
  asksPeer: true,
  examples: ['skein delete -f examples/hello.yaml', 'skein delete pod hello-1 --now'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const isByFile = args.texts('filename').length > 0;
    if (isByFile && args.positionals.length > 0) {
      throw wrongUsage('Give -f FILE or KIND NAME, not both.');
    }
    const body = bodyOf(invocation);
    const timeoutSeconds = waitSeconds(invocation);
    const { client, inZone } = await invocation.session();
    const all = isByFile ? await byFile(invocation) : await byWords(invocation);
    if (all.length === 0 && !isByFile) terminal.err('No resources found\n');
    await confirmErasure({ client, inZone, terminal }, all.flatMap(claimsDeletedWith));
    const waiting: Deletion[] = [];
    await eachOf(invocation, all, async (doomed) => {
      try {
        waiting.push(await deleteObject(client, doomed, body));
        const shown = fullName(doomed.resource, doomed.name).replace('/', ' "');
        terminal.out(`${shown}" deleted\n`);
      } catch (error) {
        if (!isNotFound(error) || args.isSet('ignore-not-found') !== true) throw error;
      }
    });
    if (args.isSet('wait') !== false)
      await awaitDeletions({ client, terminal }, waiting, timeoutSeconds * 1_000);
  },
};
