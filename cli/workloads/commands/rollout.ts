// `skein rollout`: shows the progress of a workload's change, and undoes it.

import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { formatTable } from '../../output/table.ts';
import { targetsOf } from '../../client/resources.ts';
import { revisionsOf } from '../rollout/revision-history.ts';
import { presentRevision } from '../rollout/revision.ts';
import {
  ROLLOUT_TIMEOUT_SECONDS,
  type RolledWorkload,
  awaitRollout,
  restartWorkload,
  rolledWorkload,
} from '../rollout/workload-rollout.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';
import { JSON_PATCH } from '../../client/api/collection.ts';

async function workloadOf({ args, session }: Invocation): Promise<RolledWorkload> {
  const opened = await session();
  const targets = targetsOf(await opened.resources(), args.positionals);
  const [target] = targets;
  if (target === undefined || target.name === '' || targets.length > 1) {
    throw wrongUsage('Specify one workload: deploy/NAME, ds/NAME or sts/NAME.');
  }
  return rolledWorkload(opened, target);
}

const statusCommand: Command = {
  name: 'rollout status',
  summary: 'Wait until the rollout of a workload is complete',
  usage: 'deploy/NAME',
  flags: {
    watch: {
      short: 'w',
      help: 'wait until it is complete (default; --watch=false prints the status)',
    },
    timeout: { value: 'TIME', help: `how long to wait (default: ${ROLLOUT_TIMEOUT_SECONDS}s)` },
    ...namespaceFlag,
  },
  asksPeer: true,
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const workload = await workloadOf(invocation);
    const { label } = workload;
    const seconds = secondsFlag(args, 'timeout', `${ROLLOUT_TIMEOUT_SECONDS}s`, {
      allowsZero: true,
    });
    const isComplete = await awaitRollout(workload, terminal, {
      timeoutMs: seconds * 1_000,
      watches: args.isSet('watch') !== false,
      onProgress: (progress) => terminal.out(`${label}: ${progress}\n`),
    });
    if (isComplete) terminal.out(`${label} successfully rolled out\n`);
  },
};

const restartCommand: Command = {
  name: 'rollout restart',
  summary: 'Replace all pods of a workload, one after another',
  usage: 'deploy/NAME',
  flags: namespaceFlag,
  asksPeer: true,
  run: async (invocation) => {
    const workload = await workloadOf(invocation);
    await restartWorkload(workload);
    invocation.terminal.out(`${workload.label} restarted\n`);
  },
};

const historyCommand: Command = {
  name: 'rollout history',
  summary: 'List the revisions of a workload',
  usage: 'deploy/NAME',
  flags: namespaceFlag,
  asksPeer: true,
  run: async (invocation) => {
    const { client, resources, kind, collection, name, label } = await workloadOf(invocation);
    const object = await collection.get(name);
    const revisions = await revisionsOf(client, resources, kind, object);
    const rows = revisions.map(({ number, cause }) => [String(number), cause ?? '<none>']);
    invocation.terminal.out(`${label}\n`);
    invocation.terminal.out(formatTable([['REVISION', 'CHANGE-CAUSE'], ...rows]));
  },
};

const undoCommand: Command = {
  name: 'rollout undo',
  summary: 'Roll back to an earlier revision of a workload',
  usage: 'deploy/NAME',
  flags: {
    'to-revision': { value: 'N', help: 'which one (default: the one before)' },
    ...namespaceFlag,
  },
  asksPeer: true,
  run: async (invocation) => {
    const { client, resources, kind, collection, name, label } = await workloadOf(invocation);
    const object = await collection.get(name);
    const revisions = await revisionsOf(client, resources, kind, object);
    const now = presentRevision(object, revisions);
    const wanted = invocation.args.count('to-revision') ?? 0;
    const chosen =
      wanted === 0
        ? revisions.findLast(({ number }) => number !== now)
        : revisions.find(({ number }) => number === wanted);
    if (chosen === undefined) {
      const known = revisions.map(({ number }) => number).join(', ');
      throw refused(
        wanted === 0
          ? `${label} has no earlier revision.`
          : `${label} has no revision ${wanted}. Available revisions: ${known}.`,
      );
    }
    const patch = [{ op: 'replace', path: '/spec/template', value: chosen.template }];
    await collection.patchAs(JSON_PATCH, name, patch);
    invocation.terminal.out(`${label} rolled back to revision ${chosen.number}\n`);
  },
};

export const rolloutCommands: readonly Command[] = [
  statusCommand,
  restartCommand,
  undoCommand,
  historyCommand,
];
