// Lets the deployments of one project take turns, and records the folder from which the project was deployed.
//
// Both are one Lease in the project's namespace. A lock has expired when a waiter has seen no renewal for its duration,
// so no two clocks are compared.

import { hostname } from 'node:os';
import type { Lease } from 'kubernetes-types/coordination/v1.d.ts';
import { visible } from '../../output/table.ts';
import { asFailure, isForbidden, isNotFound, refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { objectName, selectorOf } from '../translate/names.ts';
import type { ProjectObjects } from './project-objects.ts';
import { repeatUntilAborted } from '../../client/command-ports.ts';
import { waitFor } from '../../client/waiting.ts';
import { randomHex } from '../../../runtime/index.ts';
import type { KubeObject } from '../translate/context.ts';

const ORIGIN = 'skein.dev/compose-origin';
const DURATION_SECONDS = 20;
const RENEW_INTERVAL_MS = 5_000;
/** After a renewal, no waiter can take the lock for this long. */
const FRESH_MS = 15_000;
const POLL_INTERVAL_MS = 500;

export interface ProjectLock {
  /** The project's objects. A write is refused once another deployment has taken the lock. */
  readonly objects: ProjectObjects;
  /** The project directory of the last deployment; undefined if unknown. */
  readonly origin: string | undefined;
  /** Records the project directory. With undefined the project is gone, and its Lease is deleted at the release. */
  readonly setOrigin: (directory: string | undefined) => void;
}

const leaseName = (project: string): string => `compose-${objectName(project)}`;

/** Another writer was faster. */
const isOvertaken = (error: unknown): boolean => asFailure(error).status?.code === 409;

/** Waits until the lock is free, and returns the Lease that names `holder`. */
async function acquire(
  objects: ProjectObjects,
  holder: string,
  terminal: Terminal,
): Promise<Lease | undefined> {
  const { project, client } = objects;
  const { interrupted } = terminal;
  const name = leaseName(project);
  const spec = { holderIdentity: holder, leaseDurationSeconds: DURATION_SECONDS };
  let seen: { readonly version: string | undefined; readonly sinceMs: number } | undefined;
  // A Lease that has lost its label is in no list.
  let isKnown = false;
  /** Undefined while another deployment has the lock. */
  const tryToAcquire = async (): Promise<Lease | undefined> => {
    interrupted.throwIfAborted();
    // A list leaves an unreachable zone out, whereas a get fails because that zone may have the Lease.
    const leases = isKnown ? [] : await objects.list<Lease>('Lease');
    const listed = leases.find(({ metadata }) => metadata?.name === name);
    const isDoubtful = isKnown || Boolean(listed?.spec?.holderIdentity);
    const lease = isDoubtful ? await objects.get<Lease>('Lease', name) : listed;
    const { holderIdentity: other = '' } = lease?.spec ?? {};
    if (other === holder) return lease;
    const version = lease?.metadata?.resourceVersion;
    if (other !== '') {
      const nowMs = client.clock.monotonicMs();
      if (seen === undefined)
        terminal.err(`Waiting for another deployment of ${project}, from ${visible(other)}.\n`);
      if (seen === undefined || seen.version !== version) seen = { version, sinceMs: nowMs };
      if (nowMs - seen.sinceMs < DURATION_SECONDS * 1_000) return undefined;
    }
    const metadata = { name, labels: selectorOf(project), ...lease?.metadata };
    const taken = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec };
    try {
      if (lease !== undefined) return (await objects.replace(taken)) as Lease;
      await objects.create(taken);
    } catch (error) {
      if (!isOvertaken(error)) throw error;
      isKnown = true;
    }
    return tryToAcquire();
  };
  try {
    const until = (lease: Lease | undefined): boolean => lease !== undefined;
    return await waitFor(client, interrupted, tryToAcquire, {
      until,
      intervalMs: POLL_INTERVAL_MS,
    });
  } catch (error) {
    if (error !== interrupted.reason) throw error;
  }
  throw refused('Interrupted. Nothing was changed.');
}

/** Runs `work` while it holds the project's lock. A user who may not write Leases works without the lock. */
export async function withProjectLock<Result>(
  objects: ProjectObjects,
  terminal: Terminal,
  work: (lock: ProjectLock) => Promise<Result>,
): Promise<Result> {
  const {
    project,
    client: { clock, random },
  } = objects;
  const holder = `${hostname()}-${randomHex(random, 3)}`;
  const lease = await acquire(objects, holder, terminal).catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
  });
  if (lease === undefined) return work({ objects, origin: undefined, setOrigin: () => undefined });
  const before = lease.metadata?.annotations?.[ORIGIN];
  let origin = before;
  let renewedAtMs = clock.monotonicMs();
  let isLost = false;

  let stored = lease as KubeObject;
  const store = async (spec: Lease['spec']): Promise<void> => {
    const annotations = {
      ...stored.metadata.annotations,
      ...(origin !== undefined && { [ORIGIN]: origin }),
    };
    const metadata = { ...stored.metadata, annotations };
    stored = await objects.replace({ ...stored, metadata, spec: { ...spec } });
  };
  /** Reads the Lease again. */
  const isStillHeld = async (): Promise<boolean> => {
    const current = await objects.get('Lease', leaseName(project));
    isLost ||= current?.spec?.holderIdentity !== holder;
    stored = current ?? stored;
    return !isLost;
  };
  /** Does nothing once another deployment has taken the lock. After a failure, the lock expires by itself. */
  const write = async (spec: Lease['spec']): Promise<void> => {
    const startMs = clock.monotonicMs();
    if (isLost) return;
    if (spec === undefined && origin === undefined)
      return (await isStillHeld()) ? objects.remove(stored) : undefined;
    await store(spec).catch(async (error: unknown) => {
      if (!isOvertaken(error) && !isNotFound(error)) throw error;
      if (await isStillHeld()) await store(spec);
    });
    renewedAtMs = startMs;
  };
  // Renewals and the release are queued, because each is conditional on the one before.
  let writing = Promise.resolve();
  const enqueue = (spec: Lease['spec']): Promise<void> =>
    (writing = writing.then(() => write(spec)).catch(() => undefined));
  const renew = (): Promise<void> =>
    enqueue({
      ...lease.spec,
      renewTime: new Date(clock.wallMs()).toISOString().replace('Z', '000Z'),
    });
  const isFresh = (): boolean => !isLost && clock.monotonicMs() - renewedAtMs < FRESH_MS;
  /** After an outage or a suspended laptop, the lock may have expired. */
  const whileHeld =
    <Args extends unknown[], T>(request: (...args: Args) => Promise<T>) =>
    async (...args: Args): Promise<T> => {
      if (!isFresh()) await renew();
      if (isFresh()) return request(...args);
      const why = isLost
        ? 'Another deployment has taken over'
        : 'The cluster has not renewed the lock of';
      throw refused(
        `${why} project ${project}, so this one stops halfway. Deploy again to finish.`,
      );
    };
  const { apply, dryRun, create, replace, patch, remove } = objects;
  const writes = {
    dryRun: whileHeld(dryRun),
    apply: whileHeld(apply),
    create: whileHeld(create),
    replace: whileHeld(replace),
    patch: whileHeld(patch),
    remove: whileHeld(remove),
  };
  const released = new AbortController();
  void repeatUntilAborted(clock, RENEW_INTERVAL_MS, released.signal, () => void renew());
  try {
    return await work({
      objects: { ...objects, ...writes },
      origin: before,
      setOrigin: (directory) => {
        origin = directory;
      },
    });
  } finally {
    released.abort();
    await enqueue(undefined);
  }
}
