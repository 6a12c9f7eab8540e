// Deletes objects of any kind, and waits until they are gone.

import type { Client } from '../client/client.ts';
import { asFailure } from '../shell/failure.ts';
import { fullName, pathOf, type Resource } from '../client/resources.ts';
import { deletionObstacle, waitUntil, type ApiObject } from '../client/watch.ts';
import { findOriginal } from '../client/zones/original-object.ts';
import type { OperationContext } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';
import { collectionOf } from '../client/any-kind.ts';

const POLL_INTERVAL_MS = 500;

export interface DeleteTarget {
  readonly resource: Resource;
  readonly namespace: string;
  readonly name: string;
}

export interface Deletion extends DeleteTarget {
  /** Distinguishes the object from a new one. A claim may exist only in its primary zone, and then has none. */
  readonly uid: string | undefined;
  /** The response to the request: the object, if it still existed then. */
  readonly response: ApiObject;
}

export async function deleteObject(
  client: Client,
  target: DeleteTarget,
  body: object,
): Promise<Deletion> {
  const objects = collectionOf(client, target.resource, target.namespace);
  const found = await objects.find(target.name);
  const response = await objects.delete(target.name, { body });
  return { ...target, uid: found?.metadata?.uid, response };
}

/**
 * Waits until the object is gone in the zone that performed the deletion. A mirror is removed as soon as the deletion
 * begins, and a StatefulSet's claim may exist only in its primary zone.
 */
async function awaitOriginalGone(
  client: Client,
  { resource, namespace, name, response }: Deletion,
  { untilMs, interrupted }: { readonly untilMs: number; readonly interrupted: AbortSignal },
): Promise<void> {
  const { creationTimestamp, deletionTimestamp, finalizers = [] } = response.metadata ?? {};
  const isHeld = finalizers.length > 0 || resource.kind === 'Namespace';
  if (deletionTimestamp === undefined || !isHeld) return;
  const findObstacle = (): Promise<string | undefined> =>
    findOriginal(client, pathOf(resource, namespace, name)).then(
      (found) => {
        const isSame =
          found?.metadata?.creationTimestamp === creationTimestamp &&
          found?.metadata?.deletionTimestamp === deletionTimestamp;
        return isSame ? deletionObstacle(found) : undefined;
      },
      (error: unknown) => asFailure(error).message,
    );
  const what = `${fullName(resource, name)} to be gone`;
  await waitFor(client, interrupted, findObstacle, {
    until: (obstacle) => obstacle === undefined,
    timeoutMs: untilMs - client.clock.monotonicMs(),
    timeoutText: (obstacle) => `Timed out waiting for ${what}. ${obstacle}`,
    intervalMs: POLL_INTERVAL_MS,
    progress: (obstacle) => [`Waiting for ${what}. ${obstacle}`],
  });
}

/** The timeout is for all objects together. */
export async function awaitDeletions(
  { client, terminal: { interrupted } }: OperationContext,
  deletions: readonly Deletion[],
  timeoutMs: number,
): Promise<void> {
  const untilMs = client.clock.monotonicMs() + timeoutMs;
  for (const deletion of deletions) {
    const leftMs = Math.max(1_000, Math.round(untilMs - client.clock.monotonicMs()));
    await waitUntil(
      client,
      { ...deletion, timeoutMs: leftMs, interrupted },
      (object) => object === undefined || object.metadata?.uid !== deletion.uid,
      `${fullName(deletion.resource, deletion.name)} to be gone`,
    );
    await awaitOriginalGone(client, deletion, { untilMs, interrupted });
  }
}
