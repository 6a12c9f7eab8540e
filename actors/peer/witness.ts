// The startup of a witness, which has no node: it waits to be admitted, and opens streams to pods on other nodes.

import { createPodStreams } from '../node/containers/streams/mesh-pod-streams.ts';
import type { PodStreams } from '../objects/containers/pod-streams.ts';
import { failed, SkeinError, wait } from '../../runtime/index.ts';
import type { OpenedParts } from '../resources/peer-parts.ts';
import type { PeerOptions } from './peer-options.ts';
import type { PeerPorts } from './peer-ports.ts';

/** The timeout of each attempt to reach the zone. */
const BARRIER_TIMEOUT_MS = 2_000;
const BARRIER_RETRY_MS = 250;

/** A witness is ready once its zone has admitted it and answers. Resolves with false if the peer ended before. */
export async function waitForAdmission(
  { store }: OpenedParts,
  { clock }: PeerPorts,
  signal: AbortSignal,
): Promise<boolean> {
  while (!signal.aborted) {
    if ((await store.barrier(BARRIER_TIMEOUT_MS)).ok) return true;
    await wait(clock, BARRIER_RETRY_MS);
  }
  return false;
}

const noPods = () =>
  Promise.resolve(failed(new SkeinError('not-found', 'this peer is a witness: it runs no pods')));

/** Gives a witness access to the logs and processes of pods on other nodes. It has no pods itself. */
export const createRemotePodStreams = (
  { name }: PeerOptions,
  { mesh }: OpenedParts,
): PodStreams & { readonly close: () => void } =>
  createPodStreams({
    node: name,
    local: { logs: noPods, exec: noPods, attach: noPods, connect: noPods },
    mesh,
  });
