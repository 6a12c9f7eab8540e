// The subresource pods/eviction: a delete that a disruption budget may refuse. The same transaction counts the budget down.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isObject } from '../../../runtime/index.ts';
import { disrupted } from '../../kinds/pod/disruption.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { checkBudget, type BudgetVerdict } from '../../objects/replication/disruption-budget.ts';
import {
  needsReservation,
  releaseReservations,
  reserveEvictionInAll,
  shortageOf,
  type BudgetRefusal,
} from '../../objects/replication/spread-budget.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import { soleReplicaRefusal } from '../../objects/storage/replicated-volumes.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import { answer, type Exchange } from '../exchange.ts';
import type { ApiResponse } from '../request/api-request.ts';
import { decodeObject } from '../request/body.ts';
import { badRequest, StatusError } from '../status.ts';
import { admitOther } from './admission-step.ts';
import { ATTEMPTS_LIMIT, catchUp, commit } from './commit.ts';
import { remove } from './delete.ts';
import { deleteOptionsOf } from './delete-options.ts';
import { checkDuplicateFields } from './strict-fields.ts';

/** The Retry-After, in seconds, for an eviction whose disruption budget has no current status yet. */
const UNCOUNTED_RETRY_SECONDS = 10;

const COPY_RETRY_SECONDS = 5;

function refuse(
  { why, isSumUnknown, advice }: BudgetRefusal,
  retryAfterSeconds?: number,
): StatusError {
  const usual = "Cannot evict pod as it would violate the pod's disruption budget.";
  // kubectl prints only the message, and the cause is not obvious if it lies in another zone.
  const text = [usual, isSumUnknown === true ? why : (advice ?? [])].flat().join(' ');
  return new StatusError(429, 'TooManyRequests', text, {
    causes: [{ reason: 'DisruptionBudget', message: why }],
    ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }),
  });
}

/**
 * The change to a pod's budget when the pod is evicted; empty without a budget. Throws 429 when no disruption is
 * allowed.
 */
function allowedBy(view: ObjectView, pod: Pod): Extract<BudgetVerdict, { type: 'allowed' }> {
  const verdict = checkBudget(view, pod);
  if (verdict.type === 'allowed') return verdict;
  throw refuse(verdict, verdict.isCounted ? undefined : UNCOUNTED_RETRY_SECONDS);
}

/** Throws 429 while a pod could not run anywhere else, because its data is only on this node. */
function checkData(view: ObjectView, pod: Pod): void {
  if (isPodTerminal(pod)) return;
  const volumes = claimNamesOf(pod).flatMap((name) => {
    const claim = view.get('PersistentVolumeClaim', pod.metadata?.namespace ?? '', name);
    return view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '') ?? [];
  });
  const why = soleReplicaRefusal(volumes, pod.spec?.nodeName ?? '');
  if (why === undefined) return;
  throw new StatusError(429, 'TooManyRequests', `Cannot evict pod: ${why}`, {
    retryAfterSeconds: COPY_RETRY_SECONDS,
  });
}

interface Clearance {
  /** The pod whose eviction all zones have cleared. */
  readonly uid: string | undefined;
  readonly release: () => Promise<void>;
}

/**
 * In a spread namespace, clears the eviction with the other zones. Undefined if no budget requires that. Throws 429.
 */
async function clearWithZones(
  exchange: Exchange,
  isDryRun: boolean,
): Promise<Clearance | undefined> {
  const { gateway, route } = exchange;
  const { federation, clock, objects, store } = gateway;
  if (federation === undefined || !needsReservation(store.view, route.namespace)) return undefined;
  const write = async (one: ObjectWrite): Promise<boolean> => {
    const revision = await commit(exchange, [one]);
    await catchUp(exchange);
    return revision !== undefined;
  };
  const ports = { federation, clock, view: objects.view, records: store.view, write };
  await catchUp(exchange);
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    const pod = objects.view.get('Pod', route.namespace, route.name);
    if (pod === undefined) return undefined;
    checkData(objects.view, pod);
    const { counted } = allowedBy(objects.view, pod);
    if (counted.length === 0) return undefined;
    const { uid } = pod.metadata;
    if (isDryRun) {
      for (const budget of counted) {
        const shortage = await shortageOf(ports, budget, 1);
        if (shortage !== undefined) throw refuse(shortage);
      }
      return { uid, release: () => Promise.resolve() };
    }
    const reservation = await reserveEvictionInAll(ports, counted, route.name);
    if (reservation.type === 'refused') throw refuse(reservation);
    if (reservation.type === 'granted')
      return { uid, release: () => releaseReservations(ports, counted, route.name) };
  }
  throw refuse({ why: 'The disruption budget keeps changing.' }, 1);
}

/** The change to the budget that goes with the pod's deletion. A reservation has already counted the budget down. */
function budgetWrites({ gateway, route }: Exchange, pod: Pod, cleared: Clearance | undefined) {
  if (cleared !== undefined && cleared.uid === pod.metadata?.uid) return [];
  const { writes } = allowedBy(gateway.objects.view, pod);
  const isSpread =
    gateway.federation !== undefined && needsReservation(gateway.store.view, route.namespace);
  if (isSpread && writes.length > 0)
    throw refuse({ why: 'The pod or its disruption budget has just changed.' }, 1);
  return writes;
}

/** Answers pods/eviction. */
export async function evict(exchange: Exchange): Promise<ApiResponse> {
  const { gateway, request, route } = exchange;
  const body = decodeObject(request.body, request.headers['content-type']);
  checkDuplicateFields(exchange, 'Eviction');
  if (body['kind'] !== undefined && body['kind'] !== 'Eviction') {
    throw badRequest(
      `the body of an eviction must be an Eviction, not ${JSON.stringify(body['kind'])}`,
    );
  }
  const metadata = body['metadata'];
  const name = isObject(metadata) ? metadata['name'] : undefined;
  if (name !== undefined && name !== route.name) {
    throw badRequest(
      `the name in the URL (${route.name}) does not match the Eviction's (${JSON.stringify(name)})`,
    );
  }
  const kind = { group: 'policy', version: 'v1', kind: 'Eviction' };
  const asked = await admitOther(exchange, 'CREATE', kind, body);
  const given = asked['deleteOptions'] ?? {};
  if (!isObject(given)) throw badRequest('deleteOptions must be an object');
  const options = deleteOptionsOf(request.query, given);
  const cleared = await clearWithZones(exchange, options.dryRun);
  await remove(exchange, options, {
    isAdmitted: true,
    alongside: (pod) => {
      checkData(gateway.objects.view, pod as Pod);
      return budgetWrites(exchange, pod as Pod, cleared);
    },
    explain: (object) => {
      const pod = object as Pod;
      if (isPodTerminal(pod)) return pod;
      const reason = 'EvictionByEvictionAPI';
      const message = 'Eviction API: evicting';
      return disrupted(pod, reason, message, gateway.clock.wallMs());
    },
  }).catch(async (error: unknown) => {
    // After a timeout the pod may still be deleted, so its reservation stays until it expires.
    if (error instanceof StatusError && error.status.code < 500) await cleared?.release();
    throw error;
  });
  return answer(
    exchange,
    { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 },
    201,
  );
}
