// Writes a transaction through the leader in limited time, and turns refusals into errors for the client.

import { atRevision, type Transaction } from '../../../consensus/index.ts';
import { assert, failed, SkeinError, type Result } from '../../../runtime/index.ts';
import { isConfiguring, underAdmission } from '../../objects/store/admission-record.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { objectKey, storeKey } from '../../objects/store/object-keys.ts';
import type { UserAction } from '../../objects/store/write-origin.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import { TARGET_DELAY_MS, type WindowLimits } from '../../objects/congestion-window.ts';
import { QUEUE_TIMEOUT_MS } from '../flow/flow-control.ts';
import { tenantOf } from '../flow/tenant.ts';
import { attributesOf } from '../authorization/attributes.ts';
import { heldHome, remoteStart } from '../federation/spread-write.ts';
import { recordSuccessorWrite, replayPrecondition } from '../federation/replay-order.ts';
import { awaitReplication } from '../federation/replication-wait.ts';
import { namesOf, type Exchange } from '../exchange.ts';
import { fromSkeinError, unavailable } from '../status.ts';
import { checkDefinition, underDefinition } from './definition-writes.ts';
import { isRecorded, type UserWrite } from '../../objects/history/recorded-writes.ts';

/** The timeout of a write. Clients are promised a response within 5 s, plus the time in queues and webhooks. */
const WRITE_TIMEOUT_MS = 4_800;

export const USER_WRITES: WindowLimits = { min: 2, max: 1_000, targetMs: TARGET_DELAY_MS.user };

/** How long a write waits for the newest data. */
const BARRIER_TIMEOUT_MS = 2_000;

/** How often a write is tried before the client gets a conflict. */
export const ATTEMPTS_LIMIT = 5;

/** The comparisons and operations of a transaction that do not concern objects. */
export type Also = Pick<Transaction, 'compare' | 'success'>;

export const NOTHING_ELSE: Also = { compare: [], success: [] };

/**
 * Writes through the leader. Undefined when the decision was based on outdated data and may be repeated. Throws a
 * StatusError for all other failures.
 */
export async function commit(
  exchange: Exchange,
  writes: readonly ObjectWrite[],
  also: Also = NOTHING_ELSE,
): Promise<number | undefined> {
  const { gateway, route, user } = exchange;
  await exchange.pause?.();
  const behalf = { type: 'user', user, action: actionOf(exchange) } as const;
  const compare = [
    ...also.compare,
    ...heldHome(exchange),
    ...replayPrecondition(exchange),
    ...underDefinition(exchange),
    ...(isConfiguring(exchange.definition.id)
      ? []
      : underAdmission(gateway.store.view, exchange.admittedAt)),
  ];
  const [first] = writes;
  const success = [
    ...also.success,
    ...remoteStart(exchange, writes),
    ...(first?.type === 'update' ? recordSuccessorWrite(exchange, first.object) : []),
  ];
  const userWrite = first && recordedWrite(exchange, first);
  const outcome = await throughGate(exchange, () =>
    withDeadline(exchange, gateway.objects.write(writes, { compare, success }, behalf)),
  );
  await exchange.pause?.();
  if (outcome.ok) {
    const { revision } = outcome.value;
    if (userWrite !== undefined) gateway.onUserWrite?.(userWrite);
    if (first !== undefined) await awaitReplication(exchange, first.kind, first.object, revision);
    return revision;
  }
  const { code } = outcome.error;
  if (code === 'conflict' || (code === 'not-found' && writes[0]?.type !== 'create')) {
    return undefined;
  }
  const name = writes[0]?.object.metadata?.name ?? route.name;
  throw fromSkeinError(outcome.error, namesOf(exchange), name);
}

/** Completes an update that changes nothing. Resolves with false if the object has changed meanwhile. */
export async function commitUnchanged(
  exchange: Exchange,
  object: KubernetesObject,
): Promise<boolean> {
  const success = recordSuccessorWrite(exchange, object);
  if (success.length === 0) return true;
  const key = storeKey(objectKey(exchange.definition.id, object));
  const compare = [atRevision(key, Number(object.metadata?.resourceVersion))];
  return (await commit(exchange, [], { compare, success })) !== undefined;
}

/** Each verb is a flow of its own, so a flood of creates does not delay the deletion or the patch that ends it. */
function throughGate<T>(
  { writeGate, definition, route, user }: Exchange,
  write: () => Promise<Result<T>>,
): Promise<Result<T>> {
  // An operator that cannot renew its Lease exits.
  if (definition.id === 'Lease' && route.verb !== 'create') return write();
  return writeGate(`${tenantOf(user.name)} ${route.verb}`, QUEUE_TIMEOUT_MS, write);
}

/** The write as the change history takes it. Called before the commit, while the view has the earlier state. */
function recordedWrite(
  { gateway, route, user }: Exchange,
  { type, kind, object }: ObjectWrite,
): UserWrite | undefined {
  if (!isRecorded(kind, route.subresource)) return undefined;
  const isDeletion = route.verb.startsWith('delete') || route.subresource === 'eviction';
  const { namespace = '', name = '' } = object.metadata ?? {};
  const before = type === 'create' ? undefined : gateway.objects.view.get(kind, namespace, name);
  return { kind, user: user.name, before, after: object, isDeletion };
}

/** The user's request, so that the Raft leader can check the write against it. */
function actionOf({ route, request }: Exchange): UserAction {
  const asked = attributesOf(route, request.method, request.query);
  assert(asked.type === 'resource', 'only resource requests can write objects');
  const { verb, group, resource, subresource, namespace, name } = asked;
  return { verb, group, resource, subresource, namespace, name };
}

async function withDeadline<T>(exchange: Exchange, work: Promise<Result<T>>): Promise<Result<T>> {
  const { clock } = exchange.gateway;
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(WRITE_TIMEOUT_MS, () => {
      const message = `no quorum responded within ${WRITE_TIMEOUT_MS} ms: the write may or may not have been applied`;
      resolve(failed(new SkeinError('timeout', message)));
    });
    work.then(resolve, reject).finally(() => timer.cancel());
  });
}

/**
 * Waits until this peer has the newest data. Throws 503, in which case nothing was written, or `DefinitionChanged`,
 * which restarts the request.
 */
export async function catchUp(exchange: Exchange): Promise<number> {
  const barrier = await exchange.gateway.store.barrier(BARRIER_TIMEOUT_MS);
  if (barrier.ok) {
    checkDefinition(exchange);
    return barrier.value;
  }
  throw unavailable(
    `this peer cannot reach a quorum of its zone, nothing was written: ${barrier.error.message}`,
  );
}
