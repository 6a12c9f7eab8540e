// Volume moves as an API resource: start one, follow it, and cancel it.

import { unchangedKey, type Store } from '../../../consensus/index.ts';
import { randomUuid, type Clock, type Random } from '../../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import type { Objects } from '../../objects/objects.ts';
import {
  auxiliaryClaimName,
  hasEnded,
  holderName,
  moveRecords,
  progressRecords,
  VOLUME_MOVES,
  type VolumeMove,
} from '../../objects/storage/volume-moves.ts';
import { trialPlacement } from '../../zone/scheduling/trial-placement.ts';
import { apiVersion, refuse, reply } from '../extra-replies.ts';
import { parseSpec, writeRecords } from '../zone-settings.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { moveSpec, planRequest, type MoveSpec } from './move-request.ts';

const kind = 'VolumeMove';

/** An object of kind VolumeMove in skein.dev/v1. It has the name of its first claim. */
export interface VolumeMoveObject {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly status: {
    readonly phase: VolumeMove['phase'];
    readonly node: string;
    /** Present if there are several zones. */
    readonly zone?: string | undefined;
    readonly claims: readonly {
      readonly name: string;
      readonly storageClassName: string;
      readonly usedBytes: number | undefined;
      /** The claim that keeps the old volume after the move. */
      readonly oldClaim: string;
    }[];
    /** How much of the first pass is done. */
    readonly percent: number | undefined;
    /** What the move waits for, or why it has failed. */
    readonly message: string | undefined;
    /** How long the pods were stopped, once they are ready again. */
    readonly stoppedSeconds: number | undefined;
    /** Present if the move restores a backup: the pod that mounts the first new volume, and that volume's claim. */
    readonly upload?:
      | {
          readonly id: string;
          readonly source: string;
          readonly isDone: boolean;
          readonly pod: string;
          readonly claim: string;
          /** The same for the other claims. Absent if there are none. */
          readonly others?: readonly { readonly pod: string; readonly claim: string }[];
        }
      | undefined;
  };
}

interface MoveDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly objects: Pick<Objects, 'view'>;
  readonly clock: Clock;
  readonly random: Random;
}

export function volumeMoves({
  store,
  objects: { view },
  clock,
  random,
}: MoveDependencies): ExtraResource {
  const records = store.view;
  const objectOf = ([key, move]: readonly [string, VolumeMove]): VolumeMoveObject => {
    const [namespace = '', name = ''] = key.split('/');
    const reported = progressRecords.at(key).read(records);
    const { usedBytes, percent } = reported?.id === move.id ? reported : {};
    const { phase, node, stopped, sinceMs, problem } = move;
    const claims = move.claims.map((claim, index) => ({
      name: claim.name,
      storageClassName: claim.className,
      usedBytes: usedBytes?.[index],
      oldClaim: auxiliaryClaimName(move, claim.name, 'old'),
    }));
    const stoppedSeconds =
      phase === 'done' && stopped?.readyPods
        ? Math.ceil((sinceMs - stopped.atMs) / 1_000)
        : undefined;
    const [first, ...others] = move.claims.map((claim) => ({
      pod: holderName(move, 'target', claim.node),
      claim: auxiliaryClaimName(move, claim.name, 'new'),
    }));
    const upload = move.restore && {
      id: move.id,
      source: move.restore.source,
      isDone: move.restore.isFilled === true,
      ...first!,
      ...(others.length > 0 && { others }),
    };
    const zone =
      Object.keys(charterOf(records)?.zones ?? {}).length > 1 ? ownZone(records) : undefined;
    const object = { kind, apiVersion, metadata: { namespace, name } };
    return {
      ...object,
      status: { phase, node, zone, claims, percent, message: problem?.why, stoppedSeconds, upload },
    };
  };
  const write = async (
    key: string,
    move: VolumeMove,
    { behalf, query }: ExtraRequest,
  ): ReturnType<typeof reply> => {
    const written = query.has('dryRun')
      ? undefined
      : await writeRecords(store, [moveRecords.at(key).put(move)], behalf, `the move of ${key}`);
    return written?.ok === false ? written : reply(objectOf([key, move]));
  };
  /** Conditional, because a write from an outdated record would take the move back to an earlier phase. */
  const continueUpload = async (
    key: string,
    { id, isDone }: NonNullable<MoveSpec['upload']>,
    { behalf }: ExtraRequest,
  ): ReturnType<typeof reply> => {
    const record = moveRecords.at(key);
    const move = record.read(records);
    if (move?.id !== id || move.restore === undefined)
      return refuse('not-found', `another command has taken over the restore of ${key}`);
    if (hasEnded(move) || move.restore.isFilled === true) return reply(objectOf([key, move]));
    const next = {
      ...move,
      restore: { ...move.restore, renewedMs: clock.wallMs(), isFilled: isDone },
    };
    const written = await store.transact(
      { compare: [unchangedKey(records, record.key)], success: [record.put(next)] },
      inNameOf(behalf),
    );
    return written.ok ? reply(objectOf([key, written.value.succeeded ? next : move])) : written;
  };
  const start = (request: ExtraRequest): ReturnType<typeof reply> => {
    const spec = parseSpec(moveSpec, request);
    if (!spec.ok) return Promise.resolve(spec);
    const { claims, restore, upload } = spec.value;
    if (upload !== undefined)
      return continueUpload(`${request.namespace}/${claims[0]}`, upload, request);
    const sources = { view, records, tryPlacement: trialPlacement(view, records) };
    const planned = planRequest(
      sources,
      request.namespace,
      spec.value,
      randomUuid(random).slice(0, 6),
    );
    if (!planned.ok) return Promise.resolve(planned);
    return write(
      `${request.namespace}/${planned.value.claims[0]!.name}`,
      {
        ...planned.value,
        phase: 'measuring',
        sinceMs: clock.wallMs(),
        by: request.user.name,
        restore: restore && { ...restore, renewedMs: clock.wallMs() },
      },
      request,
    );
  };
  return {
    namespaced: true,
    plural: VOLUME_MOVES,
    singular: 'volumemove',
    kind,
    description:
      'Moves claims to another machine or class, under the same names. A get with the name of one of the claims shows ' +
      'the progress, and for an hour the result. A delete cancels the move. A create with `dryRun` only checks it.',
    spec: moveSpec,
    verbs: ['get', 'list', 'create', 'delete'],
    handler: (request) => {
      const { verb, namespace, name } = request;
      if (verb === 'create') return start(request);
      const moves = [...moveRecords.list(records)].filter(
        ([key]) => namespace === '' || key.startsWith(`${namespace}/`),
      );
      if (verb === 'list')
        return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items: moves.map(objectOf) });
      const [found] = moves
        .filter(([, move]) => move.claims.some((claim) => claim.name === name))
        .toSorted(
          ([, a], [, b]) => Number(hasEnded(a)) - Number(hasEnded(b)) || b.sinceMs - a.sinceMs,
        );
      if (found === undefined) return refuse('not-found', `the claim "${name}" is not moving`);
      if (verb === 'get') return reply(objectOf(found));
      const [key, move] = found;
      if (hasEnded(move)) return refuse('not-found', `the claim "${name}" is not moving`);
      if (move.phase === 'starting')
        return refuse(
          'invalid',
          `the claim ${name} has its new volume already: move it back instead`,
        );
      return write(key, { ...move, isCancelled: true }, request);
    },
  };
}
