// `skein apply -f FILE`: creates missing objects and updates the objects that differ.

import type { ApplyOptions, Placed } from '../apply/apply-manifest.ts';
import { applyManifest, foreseenOutcome } from '../apply/apply-manifest.ts';
import { filedObjects, fileFlags } from '../apply/file-flags.ts';
import type { Manifest } from '../apply/manifests.ts';
import { objectsToPrune, prunedKinds } from '../apply/prune.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { eachOf, namespaceFlag, selectorFlag } from '../../shell/command.ts';
import type { Arguments } from '../../shell/flags.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { fullName } from '../../client/resources.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';
import { collectionOf } from '../../client/any-kind.ts';

const DRY_RUNS: Readonly<Record<string, string>> = {
  none: '',
  client: ' (dry run)',
  server: ' (server dry run)',
};

interface ApplyRequest {
  /** One of none, client and server. */
  readonly dryRun: string;
  /** The labels of -l: only matching objects are applied and pruned. */
  readonly labels: readonly (readonly [string, string])[];
}

function labelsOf(selector: string): ApplyRequest['labels'] {
  return selector.split(',').map((part) => {
    const [, key, value] = /^\s*([\w./-]+)\s*==?\s*([\w.-]*)\s*$/.exec(part) ?? [];
    if (key !== undefined && value !== undefined) return [key, value];
    throw wrongUsage(
      `-l ${selector} is not KEY=VALUE,KEY=VALUE: apply supports only this form of selector.`,
    );
  });
}

/** Combines the flags. Throws a usage error if they contradict each other. */
function applyRequestOf(args: Arguments): ApplyRequest {
  const kustomization = args.text('kustomize');
  if (kustomization !== undefined) {
    const line = `kubectl kustomize ${kustomization} | skein apply -f -`;
    throw wrongUsage(`skein does not build kustomizations. Run: ${line}`);
  }
  expectNoArguments(args, `Specify files with -f: -f ${args.positionals.join(' -f ')}.`);
  const dryRun = args.text('dry-run') ?? 'none';
  if (DRY_RUNS[dryRun] === undefined) {
    throw wrongUsage(`--dry-run=${dryRun} is invalid: use client, server or none.`);
  }
  const selector = args.text('selector');
  const isAll = args.isSet('all') === true;
  if (args.isSet('prune') === true && (selector !== undefined) === isAll) {
    throw wrongUsage(
      '--prune needs either -l SELECTOR or --all to select the objects that it may delete.',
    );
  }
  return { dryRun, labels: selector === undefined ? [] : labelsOf(selector) };
}

const hasLabels = ({ object }: Manifest, wanted: ApplyRequest['labels']): boolean => {
  const { labels } = (object['metadata'] ?? {}) as { labels?: Readonly<Record<string, unknown>> };
  return wanted.every(([key, value]) => labels?.[key] === value);
};

async function prune(
  invocation: Invocation,
  { dryRun }: ApplyRequest,
  placed: readonly Placed[],
): Promise<void> {
  const { args, terminal } = invocation;
  const { client, resources } = await invocation.session();
  const kinds = prunedKinds(args.texts('prune-allowlist'), await resources());
  const doomed = await objectsToPrune(client, kinds, placed, args.text('selector'));
  const query = { dryRun: dryRun === 'server' ? 'All' : undefined };
  await eachOf(
    invocation,
    doomed,
    async ({ resource, namespace, name }) => {
      if (dryRun !== 'client')
        await collectionOf(client, resource, namespace).delete(name, { query });
      terminal.out(`${fullName(resource, name)} pruned${DRY_RUNS[dryRun]}\n`);
    },
    ({ resource, name }) => `${fullName(resource, name)}: `,
  );
}

export const applyCommand: Command = {
  name: 'apply',
  summary: 'Create or update objects from manifests',
  usage: '-f FILE',
  flags: {
    ...fileFlags,
    ...namespaceFlag,
    ...selectorFlag,
    'dry-run': { value: 'HOW', help: 'change nothing: client, or server, which checks too' },
    'server-side': { help: 'fail on conflicts with other field managers' },
    'force-conflicts': { help: 'with --server-side: take over conflicting fields' },
    prune: { help: 'delete applied objects that are missing from the files (-l or --all)' },
    all: { help: 'with --prune: whatever its labels' },
    'prune-allowlist': {
      value: 'KIND',
      repeatable: true,
      help: 'with --prune: only these, as core/v1/ConfigMap',
    },
    kustomize: { short: 'k', value: 'DIR', help: 'says how to apply a kustomization' },
  },
  asksPeer: true,
  examples: ['skein apply -f examples/hello.yaml', 'cat web.yaml | skein apply -f -'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const applyRequest = applyRequestOf(args);
    const { client } = await invocation.session();
    const options: ApplyOptions = {
      isDryRun: applyRequest.dryRun === 'server',
      keepsOthers: args.isSet('server-side') === true && args.isSet('force-conflicts') !== true,
    };
    const placed = await filedObjects(invocation, {
      isWanted: (manifest) => hasLabels(manifest, applyRequest.labels),
    });
    await eachOf(
      invocation,
      placed,
      async (one) => {
        const outcome =
          applyRequest.dryRun === 'client'
            ? await foreseenOutcome(client, one)
            : await applyManifest(client, one, options);
        const name = fullName(one.resource, one.manifest.name);
        terminal.out(`${name} ${outcome}${DRY_RUNS[applyRequest.dryRun]}\n`);
      },
      ({ manifest, resource }) => `${manifest.source}: ${fullName(resource, manifest.name)}: `,
    );
    // After a failure nothing is pruned, because the missing objects may belong to the manifests that failed.
    if (args.isSet('prune') === true && !invocation.hasFailed()) {
      await prune(invocation, applyRequest, placed);
    }
  },
};
