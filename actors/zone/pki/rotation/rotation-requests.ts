// Records an administrator's request to rotate the certificate authority, and reports the rotation's progress.

import { unchangedKey, type Store } from '../../../../consensus/index.ts';
import type { Mesh, PeerId } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Behalf } from '../../../objects/store/write-origin.ts';
import { inNameOf } from '../../../objects/store/object-store.ts';
import {
  clusterRecord,
  storedPeers,
  rotationKey,
  rotationRecord,
  stepsPrefix,
} from '../records.ts';
import type { ClusterRecord, PublicAuthority, RotationAction, RotationStep } from '../records.ts';
import { stepTaken } from './rotation.ts';

export type TrustedCluster = PublicAuthority & Pick<ClusterRecord, 'next'>;

export interface RotationStatus {
  /** Absent when no rotation is in progress. */
  readonly step?: RotationStep;
  /** The certificate of the new authority (PEM), which kubeconfigs need once the rotation has finished. */
  readonly authority?: string;
  /** The names of live peers that have not applied the step yet. */
  readonly waitingFor: readonly string[];
  /** The names of unreachable peers, which apply all steps when they return. */
  readonly away: readonly string[];
}

interface RotationDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly mesh: Pick<Mesh, 'self' | 'member'>;
}

export function rotationStatus(
  deps: RotationDependencies | undefined,
  { next }: TrustedCluster,
): RotationStatus {
  if (deps === undefined || next === undefined) return { waitingFor: [], away: [] };
  const { store, mesh } = deps;
  const isAlive = (peer: PeerId): boolean =>
    peer === mesh.self || mesh.member(peer)?.status === 'alive';
  const taken = stepTaken(next);
  const late = storedPeers(store.view)
    .filter(({ endedAtMs }) => endedAtMs === undefined)
    .filter(({ peer }) => store.view.get(`${stepsPrefix}${peer}`)?.value !== taken);
  const namesOf = (peers: typeof late): readonly string[] => peers.map(({ name }) => name);
  return {
    step: next.step,
    authority: next.apiAuthority,
    waitingFor: namesOf(late.filter(({ peer }) => isAlive(peer))),
    away: namesOf(late.filter(({ peer }) => !isAlive(peer))),
  };
}

/**
 * Errors: forbidden (nothing to finish yet), conflict, and those of `transact`. Beginning a rotation that is in
 * progress changes nothing.
 */
export async function requestRotation(
  requested: RotationAction,
  deps: RotationDependencies,
  behalf: Behalf,
): Promise<Result<void>> {
  const { view, transact } = deps.store;
  const cluster = clusterRecord.read(view);
  if (requested === 'begin' && cluster?.next !== undefined) return ok(undefined);
  if (requested === 'finish') {
    const refusal = whyNotFinished(cluster, deps);
    if (refusal !== undefined) return failed(new SkeinError('forbidden', refusal));
  }

  const written = await transact(
    {
      compare: [unchangedKey(view, rotationKey)],
      success: [rotationRecord.put({ wish: requested })],
    },
    inNameOf(behalf),
  );
  if (!written.ok) return written;
  if (written.value.succeeded) return ok(undefined);
  return failed(
    new SkeinError(
      'conflict',
      'another rotation request was made at the same time: check its status',
    ),
  );
}

function whyNotFinished(
  cluster: ClusterRecord | undefined,
  deps: RotationDependencies,
): string | undefined {
  if (cluster?.next === undefined) {
    return 'no rotation is in progress: start one with `skein authority rotate`';
  }
  const { step, waitingFor } = rotationStatus(deps, cluster);
  if (step === 'serving') return undefined;
  if (step === 'signing' && waitingFor.length === 0) return undefined;
  const names = waitingFor.length === 0 ? 'the leader' : waitingFor.join(', ');
  return `not all peers have the new certificate authority yet: wait for ${names}, and try again`;
}
