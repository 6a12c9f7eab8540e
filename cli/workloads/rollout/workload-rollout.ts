// Restarts a Deployment, DaemonSet or StatefulSet, and waits for its rollout.

import type { Client } from '../../client/client.ts';
import type { Clock } from '../../../runtime/index.ts';
import { repeatUntilAborted } from '../../client/command-ports.ts';
import { listFindings } from '../../client/findings.ts';
import { findingText } from '../../output/finding-text.ts';
import { refused } from '../../shell/failure.ts';
import { fullName, type Resource, type Resources, type Target } from '../../client/resources.ts';
import { ROLLED_KINDS, rolloutProgress, type RolledKind } from './rollout-progress.ts';
import { waitUntil, type ApiObject } from '../../client/watch.ts';
import type { Session } from '../../client/session.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { Collection } from '../../client/api/collection.ts';
import { collectionOf } from '../../client/any-kind.ts';

export const ROLLOUT_TIMEOUT_SECONDS = 600;
const FINDINGS_INTERVAL_MS = 3_000;

export interface RolledWorkload {
  readonly kind: RolledKind;
  readonly client: Client;
  readonly resources: Resources;
  readonly resource: Resource;
  readonly namespace: string;
  readonly name: string;
  readonly collection: Collection<ApiObject, object>;
  readonly label: string;
}

/** Throws if the kind has no rollouts. */
export async function rolledWorkload(
  session: Session,
  { resource, name }: Target,
): Promise<RolledWorkload> {
  const { client, namespace } = session;
  const label = fullName(resource, name);
  const kind = ROLLED_KINDS.find((rolled) => rolled === resource.kind);
  if (kind === undefined)
    throw refused(`${label} has no rollouts: only Deployments, DaemonSets and StatefulSets do.`);
  return {
    kind,
    client,
    resources: await session.resources(),
    resource,
    namespace,
    name,
    collection: collectionOf(client, resource, namespace),
    label,
  };
}

/** Prints each cause that holds the rollout up, once. It goes to standard error, because scripts read the progress. */
function causePrinter(
  { client, namespace, kind, name }: RolledWorkload,
  terminal: Terminal,
): () => Promise<void> {
  const printed = new Set<string>();
  return async () => {
    // The wait reports an unreachable peer.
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
  wait: () => Promise<boolean>,
  print: () => Promise<void>,
): Promise<boolean> {
  const ended = new AbortController();
  void repeatUntilAborted(clock, FINDINGS_INTERVAL_MS, ended.signal, print);
  try {
    return await wait();
  } catch (error) {
    await print();
    throw error;
  } finally {
    ended.abort();
  }
}

export interface RolloutWait {
  readonly timeoutMs?: number;
  /** With false, the rollout is checked only once. */
  readonly watches?: boolean;
  /** Called whenever the rollout waits for something else. */
  readonly onProgress?: (progress: string) => void;
}

/** Resolves with whether the rollout is complete. Throws at the timeout, and if the rollout can no longer complete. */
export async function awaitRollout(
  workload: RolledWorkload,
  terminal: Terminal,
  { timeoutMs = ROLLOUT_TIMEOUT_SECONDS * 1_000, watches = true, onProgress }: RolloutWait = {},
): Promise<boolean> {
  const { client, label, collection, name, kind } = workload;
  let reported: string | undefined;
  const isDone = (object: ApiObject | undefined): boolean => {
    if (object === undefined) throw refused(`${label} not found: it was deleted.`);
    const progress = rolloutProgress(kind, object, label);
    if (progress === undefined) return true;
    if (progress !== reported) onProgress?.(progress);
    reported = progress;
    return false;
  };
  const printCauses = causePrinter(workload, terminal);
  const wait = async (): Promise<boolean> => {
    if (isDone(await collection.get(name))) return true;
    if (!watches) {
      await printCauses();
      return false;
    }
    const { interrupted } = terminal;
    await waitUntil(
      client,
      { ...workload, timeoutMs, interrupted },
      isDone,
      `${label} to roll out`,
    );
    return true;
  };
  return waitWithCauses(client.clock, wait, printCauses);
}

export async function restartWorkload({ client, collection, name }: RolledWorkload): Promise<void> {
  const annotations = {
    'kubectl.kubernetes.io/restartedAt': new Date(client.clock.wallMs()).toISOString(),
  };
  const patch = { spec: { template: { metadata: { annotations } } } };
  await collection.patchAs('application/strategic-merge-patch+json', name, patch);
}
