// The subresource pods/eviction: a delete that a disruption budget may refuse. The same transaction counts the budget down.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { isObject } from '../../../runtime/index.ts';
import { disrupted } from '../../kinds/pod/disruption.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { checkBudget } from '../../objects/replication/disruption-budget.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import { soleReplicaRefusal } from '../../objects/storage/replicated-volumes.ts';
import { claimNamesOf } from '../../objects/storage/volume-claims.ts';
import type { Exchange } from '../exchange.ts';
import { answer } from '../exchange.ts';
import type { ApiResponse } from '../request/api-request.ts';
import { decodeObject } from '../request/body.ts';
import { badRequest, StatusError } from '../status.ts';
import { admitOther } from './admission-step.ts';
import { remove } from './delete.ts';
import { deleteOptionsOf } from './delete-options.ts';
import { checkDuplicateFields } from './strict-fields.ts';

/** The Retry-After, in seconds, for an eviction whose disruption budget has no current status yet. */
const UNCOUNTED_RETRY_SECONDS = 10;

const COPY_RETRY_SECONDS = 5;

function refuse(why: string, retryAfterSeconds?: number): StatusError {
  const text = "Cannot evict pod as it would violate the pod's disruption budget.";
  return new StatusError(429, 'TooManyRequests', text, {
    causes: [{ reason: 'DisruptionBudget', message: why }],
    ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }),
  });
}

/**
 * The change to a pod's budget when the pod is evicted; empty without a budget. Throws 429 when no disruption is
 * allowed.
 */
function budgetWrites(view: ObjectView, pod: Pod): readonly ObjectWrite[] {
  const verdict = checkBudget(view, pod);
  if (verdict.type === 'allowed') return verdict.writes;
  if (verdict.type === 'refused') {
    throw refuse(verdict.why, verdict.isCounted ? undefined : UNCOUNTED_RETRY_SECONDS);
  }
  const text =
    'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.';
  throw new StatusError(500, 'InternalError', text);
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
  await remove(exchange, deleteOptionsOf(request.query, given), {
    isAdmitted: true,
    alongside: (pod) => {
      checkData(gateway.objects.view, pod as Pod);
      return budgetWrites(gateway.objects.view, pod as Pod);
    },
    explain: (object) => {
      const pod = object as Pod;
      // A Raft leader of an older release refuses an eviction that changes the pod's status.
      if (isPodTerminal(pod) || gateway.mayLeaderBeOlder?.() === true) return pod;
      const [reason, message] = ['EvictionByEvictionAPI', 'Eviction API: evicting'];
      return disrupted(pod, reason, message, gateway.clock.wallMs());
    },
  });
  return answer(
    exchange,
    { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 },
    201,
  );
}
