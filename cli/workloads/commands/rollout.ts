// `skein rollout`: shows the progress of a workload's change, and undoes it.

import type { Client } from '../../client/client.ts';
import type { Clock } from '../../../runtime/index.ts';
import { repeatUntilAborted } from '../../client/command-ports.ts';
import { listFindings } from '../../client/findings.ts';
import { findingText } from '../../output/finding-text.ts';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { EXIT, refused, wrongUsage } from '../../shell/failure.ts';
import { formatTable } from '../../output/table.ts';
import {
  fullName,
  pathOf,
  targetsOf,
  type Resource,
  type Resources,
} from '../../client/resources.ts';
import { revisionsOf } from '../rollout/revision-history.ts';
import { presentRevision } from '../rollout/revision.ts';
import { ROLLED_KINDS, rolloutProgress, type RolledKind } from '../rollout/rollout-progress.ts';
import { waitUntil, type ApiObject } from '../../client/watch.ts';
import { parseSeconds } from '../../shell/durations.ts';

const DEFAULT_WAIT_SECONDS = 600;
const FINDINGS_INTERVAL_MS = 3_000;

interface Workload {
  readonly kind: RolledKind;
  readonly client: Client;
  readonly resources: Resources;
  readonly resource: Resource;
  readonly namespace: string;
  readonly name: string;
  readonly path: string;
  readonly label: string;
}

async function workloadOf({ args, command, session }: Invocation): Promise<Workload> {
  const { client, resources, namespace } = await session();
  const known = await resources();
  const targets = targetsOf(known, args.positionals, command.name);
  const [target] = targets;
  if (target === undefined || target.name === '' || targets.length > 1) {
    throw wrongUsage('Specify one workload: deploy/NAME, ds/NAME or sts/NAME.', command.name);
  }
  const { resource, name } = target;
  const kind = ROLLED_KINDS.find((one) => one === resource.kind);
  if (kind === undefined) {
    const known = 'only Deployments, DaemonSets and StatefulSets do';
    throw refused(`${fullName(resource, name)} has no rollouts: ${known}.`);
  }
  const path = pathOf(resource, namespace, name);
  const label = fullName(resource, name);
  return { kind, client, resources: known, resource, namespace, name, path, label };
}

/** Prints each cause that holds the rollout up, once. It goes to standard error, because scripts read the progress. */
function causePrinter(
  { client, namespace, kind, name }: Workload,
  { terminal }: Invocation,
): () => Promise<void> {
  const printed = new Set<string>();
  return async () => {
    // The wait reports an unreachable peer, and peers of earlier releases have no findings.
    const findings = await listFindings(client, namespace, { about: `${kind}/${name}` }).catch(
      () => [],
    );
    for (const finding of findings) {
      const key = `${finding.metadata.name} ${finding.status.rule}`;
      if (!printed.has(key)) terminal.err(findingText(finding, client.clock.wallMs()));
      printed.add(key);
    }
  };
}

/** Calls `print` at intervals while `wait` runs, and once more if it fails. */
async function waitWithCauses(
  clock: Clock,
  wait: () => Promise<void>,
  print: () => Promise<void>,
): Promise<void> {
  const ended = new AbortController();
  void repeatUntilAborted(clock, FINDINGS_INTERVAL_MS, ended.signal, print);
  try {
    await wait();
  } catch (error) {
    await print();
    throw error;
  } finally {
    ended.abort();
  }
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
    timeout: { value: 'TIME', help: `how long to wait (default: ${DEFAULT_WAIT_SECONDS}s)` },
    ...namespaceFlag,
  },
  asksPeer: true,
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const workload = await workloadOf(invocation);
    const { client, label, path, kind } = workload;
    const seconds = parseSeconds(args.text('timeout') ?? `${DEFAULT_WAIT_SECONDS}s`);
    if (seconds === undefined)
      throw wrongUsage('--timeout must be a time such as 2m.', 'rollout status');
    let printed = '';
    const isDone = (object: ApiObject | undefined): boolean => {
      if (object === undefined) throw refused(`${label} not found: it was deleted.`);
      const progress = rolloutProgress(kind, object, label);
      if (progress !== undefined && progress !== printed) terminal.out(`${label}: ${progress}\n`);
      printed = progress ?? printed;
      return progress === undefined;
    };
    const printCauses = causePrinter(workload, invocation);
    let isComplete = true;
    await waitWithCauses(
      client.clock,
      async () => {
        if (isDone(await client.json<ApiObject>({ path }))) return;
        isComplete = args.isSet('watch') !== false;
        if (!isComplete) return printCauses();
        const wait = { timeoutMs: seconds * 1_000, interrupted: terminal.interrupted };
        await waitUntil(client, { ...workload, ...wait }, isDone, `${label} to roll out`);
      },
      printCauses,
    );
    if (!isComplete) return EXIT.done;
    terminal.out(`${label} successfully rolled out\n`);
    return EXIT.done;
  },
};

const restartCommand: Command = {
  name: 'rollout restart',
  summary: 'Replace all pods of a workload, one after another',
  usage: 'deploy/NAME',
  flags: namespaceFlag,
  asksPeer: true,
  run: async (invocation) => {
    const { client, path, label } = await workloadOf(invocation);
    const annotations = {
      'kubectl.kubernetes.io/restartedAt': new Date(client.clock.wallMs()).toISOString(),
    };
    await client.json({
      method: 'PATCH',
      path,
      body: { spec: { template: { metadata: { annotations } } } },
      contentType: 'application/strategic-merge-patch+json',
    });
    invocation.terminal.out(`${label} restarted\n`);
  },
};

const historyCommand: Command = {
  name: 'rollout history',
  summary: 'List the revisions of a workload',
  usage: 'deploy/NAME',
  flags: namespaceFlag,
  asksPeer: true,
  run: async (invocation) => {
    const { client, resources, kind, path, label } = await workloadOf(invocation);
    const object = await client.json<ApiObject>({ path });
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
    const { client, resources, kind, path, label } = await workloadOf(invocation);
    const object = await client.json<ApiObject>({ path });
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
    await client.json({
      method: 'PATCH',
      path,
      body: [{ op: 'replace', path: '/spec/template', value: chosen.template }],
      contentType: 'application/json-patch+json',
    });
    invocation.terminal.out(`${label} rolled back to revision ${chosen.number}\n`);
  },
};

export const rolloutCommands: readonly Command[] = [
  statusCommand,
  restartCommand,
  undoCommand,
  historyCommand,
];
