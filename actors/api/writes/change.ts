// Changes an existing object: read, decide, and write if it has not changed meanwhile, else try again.

import type { Pod, Service } from 'kubernetes-types/core/v1.d.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { allocationKey, releaseTransaction } from '../../objects/scheduling/allocation.ts';
import type { GroupVersionKind } from '../../admission/admission-request.ts';
import type { KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { samenessOf } from '../../kinds/sameness.ts';
import { withLimits } from '../../objects/pod-admission/limit-range.ts';
import { chargeQuotas, quotaRefusal } from '../../objects/pod-admission/quota.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import { inAskedVersion, inStoredVersion } from '../conversion.ts';
import { addWarnings, namesOf, type Exchange } from '../exchange.ts';
import { lookUp } from '../reads/get.ts';
import { isDryRun } from '../request/parameters.ts';
import { conflict, forbidden, notFound } from '../status.ts';
import type { Asked, Draft } from './admission-step.ts';
import {
  admissionDeadline,
  runAdmission,
  needsAdmission,
  draft,
  mayNeedAdmission,
} from './admission-step.ts';
import { catchUp, commit, commitUnchanged, ATTEMPTS_LIMIT, type Also } from './commit.ts';
import { namedDefinition } from './definition-writes.ts';
import { isFinished } from './deletion.ts';
import { retiredKeyWarnings } from './retired-secret-keys.ts';
import { addressChanges, addressRelease } from './service-writes.ts';

/** Decides the next state. May throw a StatusError. */
export type Decide = (old: KubernetesObject, exchange: Exchange) => KubernetesObject;

/** How a change is presented to admission webhooks and policies. */
export interface AdmissionView {
  readonly operation: 'DELETE' | 'UPDATE';
  /** The object that admission sees instead, such as a Scale, and the conversions to and from that object. */
  readonly other?: {
    readonly kind: GroupVersionKind;
    readonly shown: (object: KubernetesObject) => KubernetesObject;
    readonly taken: (other: KubernetesObject, object: KubernetesObject) => KubernetesObject;
  };
  /** Prepares the object again after admission has mutated it. */
  readonly again?: (
    exchange: Exchange,
    changed: KubernetesObject,
    old: KubernetesObject,
  ) => KubernetesObject;
}

export interface Changed {
  readonly object: KubernetesObject;
  /** True when the change removed the last finalizer, which deleted the object. */
  readonly removed: boolean;
}

export interface ChangeOptions {
  /** Whether to retry after a conflict with a concurrent write. */
  readonly retries: boolean;
  /** Whether the change only deletes the object, which then keeps its stored version. */
  readonly isRemoval?: boolean;
  /** Whether to skip the write. By default the `dryRun` query parameter decides. */
  readonly dryRun?: boolean;
  /** Absent if admission has already run. */
  readonly seen?: AdmissionView;
  /** Further writes in the same transaction. May throw a StatusError. */
  readonly alongside?: (old: KubernetesObject) => readonly ObjectWrite[];
}

/** The object with the revision of its newest write. */
export const at = (object: KubernetesObject, revision: number): KubernetesObject => ({
  ...object,
  metadata: { ...object.metadata, resourceVersion: String(revision) },
});

/** Whether the query asks for a dry run. */
export const dryRunOf = ({ request }: Exchange): boolean =>
  isDryRun(request.query.getAll('dryRun'));

/** The operations that release a deleted Service's addresses, or a deleted pod's resources, in the same transaction. */
function released(exchange: Exchange, old: KubernetesObject): Also | undefined {
  const { id: kind } = exchange.definition;
  if (kind === 'Service') return addressRelease(exchange, old as Service);
  if (kind !== 'Pod') return undefined;
  const pod = old as Stored<'Pod'>;
  const record = exchange.gateway.store.view.get(allocationKey(pod.spec?.nodeName ?? ''));
  return releaseTransaction({ pod, record }).also;
}

/** The new state with the fields that the server allocates, and the further operations of the same transaction. */
function accompanied(
  exchange: Exchange,
  old: KubernetesObject,
  decided: KubernetesObject,
  { removed, isRemoval }: { readonly removed: boolean; readonly isRemoval: boolean },
): { readonly object: KubernetesObject; readonly also: Also | undefined } {
  if (removed) return { object: decided, also: released(exchange, old) };
  const { id: kind } = exchange.definition;
  if (kind === 'Service') return addressChanges(exchange, decided as Service, old as Service);
  // A CustomResourceDefinition that is being deleted keeps its accepted names until it is gone.
  const getsNames =
    kind === 'CustomResourceDefinition' && exchange.route.subresource === '' && !isRemoval;
  return getsNames ? namedDefinition(exchange, decided) : { object: decided, also: undefined };
}

/** Commits the new state. Undefined after a conflict with a concurrent write. */
async function writeChange(
  exchange: Exchange,
  old: KubernetesObject,
  decided: KubernetesObject,
  others: readonly ObjectWrite[],
  { dryRun, isRemoval }: Required<Pick<ChangeOptions, 'dryRun' | 'isRemoval'>>,
): Promise<Changed | undefined> {
  const { id: kind } = exchange.definition;
  const removed = isFinished(kind, decided);
  const changes = accompanied(exchange, old, decided, { removed, isRemoval });
  const next = changes.object;
  if (dryRun) return { object: next, removed };
  if (removed) {
    const write = { type: 'delete', kind, object: old } as const;
    const revision = await commit(exchange, [write, ...others], changes.also);
    return revision === undefined ? undefined : { object: at(next, revision), removed };
  }
  const object = {
    ...(isRemoval ? next : await inStoredVersion(exchange, next)),
    metadata: { ...next.metadata, resourceVersion: old.metadata?.resourceVersion ?? '' },
  };
  const write = { type: 'update', kind, object } as const;
  const revision = await commit(exchange, [write, ...others], changes.also);
  return revision === undefined ? undefined : { object: at(next, revision), removed };
}

/** The kinds whose usage of a quota can grow by an update: a larger volume, more node ports. */
const GROWING_KINDS: ReadonlySet<string> = new Set(['PersistentVolumeClaim', 'Service']);

/** An object that grows must fit its quotas. A resized pod must also meet the limits of its namespace. Throws 403. */
function growthCharges(
  exchange: Exchange,
  before: KubernetesObject,
  object: KubernetesObject,
): readonly ObjectWrite[] {
  const { gateway, route, definition } = exchange;
  const { objects, random } = gateway;
  const { id: kind } = definition;
  if (route.subresource === '' && GROWING_KINDS.has(kind)) {
    const refusal = quotaRefusal(objects.view, route.namespace, { kind, object, before });
    if (refusal !== undefined) throw forbidden(namesOf(exchange), route.name, refusal.message);
  }
  if (route.subresource !== 'resize') return [];
  const limited = withLimits(object as Pod, { view: objects.view, random });
  if (typeof limited === 'string') throw forbidden(namesOf(exchange), route.name, limited);
  const charges = chargeQuotas(objects.view, route.namespace, [{ kind, object, before }]);
  if (charges instanceof SkeinError)
    throw forbidden(namesOf(exchange), route.name, charges.message);
  return charges;
}

/** The object as this peer has it now, or its newest state once this peer has caught up. Throws 404. */
async function readCurrent(
  exchange: Exchange,
  caughtUp: number | undefined,
): Promise<KubernetesObject> {
  const { route, definition } = exchange;
  const { id: kind } = definition;
  const found = lookUp(exchange, kind, route.namespace, route.name, caughtUp ?? 0);
  if (found !== undefined) return found;
  if (caughtUp === undefined) return readCurrent(exchange, await catchUp(exchange));
  throw notFound(namesOf(exchange), route.name);
}

const unchanged = (
  { definition }: Exchange,
  old: KubernetesObject,
  next: KubernetesObject,
): boolean =>
  samenessOf(definition)(
    { ...old, metadata: { ...old.metadata, resourceVersion: '' } },
    { ...next, metadata: { ...next.metadata, resourceVersion: '' } },
  );

interface ChangeAdmission extends Asked {
  /** The whole object as it is stored. */
  readonly before: KubernetesObject;
}

/** The admission of a change; undefined if no webhook or policy matches. */
function admissionFor(
  exchange: Exchange,
  old: KubernetesObject,
  next: KubernetesObject,
  { operation, other }: AdmissionView,
  untilMs: number,
): ChangeAdmission | undefined {
  if (!mayNeedAdmission(exchange)) return undefined;
  const shown = other?.shown ?? ((object) => object);
  const object = operation === 'DELETE' ? undefined : shown(next);
  const asked = { operation, object, old: shown(old), other: other?.kind, untilMs };
  return needsAdmission(exchange, asked) ? { ...asked, before: old } : undefined;
}

/** The next state after admission webhooks and policies. Throws if admission refuses the change. */
async function admitChange(
  exchange: Exchange,
  asked: ChangeAdmission,
  { object: wanted, error }: Draft,
  { other, again }: AdmissionView,
): Promise<KubernetesObject> {
  let next = wanted;
  const check = (changed: KubernetesObject): KubernetesObject => {
    if (changed !== asked.object || error !== undefined) {
      const whole = other === undefined ? changed : other.taken(changed, wanted);
      next = again!(exchange, whole, asked.before);
    }
    return other?.shown(next) ?? next;
  };
  await runAdmission(exchange, asked, (changed) => changed, check);
  return next;
}

/**
 * Reads, decides and writes until it succeeds. This peer's data may be outdated. So a refusal, or a decision to change
 * nothing, is final only after this peer has caught up. Throws 404, 409, 503 and the errors of `decide`.
 */
export async function change(
  exchange: Exchange,
  decide: Decide,
  { retries, isRemoval = false, dryRun = dryRunOf(exchange), alongside, seen }: ChangeOptions,
): Promise<Changed> {
  let caughtUp: number | undefined;
  const untilMs = admissionDeadline(exchange);
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    await exchange.pause?.();
    const found = await readCurrent(exchange, caughtUp);
    const [old = found] = isRemoval ? [] : await inAskedVersion(exchange, [found]);
    let next: KubernetesObject;
    let others: readonly ObjectWrite[];
    try {
      const wanted = draft(exchange, (exchange) => decide(old, exchange));
      const asked = seen && admissionFor(exchange, old, wanted.object, seen, untilMs);
      if (asked === undefined && wanted.error !== undefined) throw wanted.error;
      if (asked !== undefined && caughtUp === undefined) {
        caughtUp = await catchUp(exchange);
        continue;
      }
      next =
        asked === undefined ? wanted.object : await admitChange(exchange, asked, wanted, seen!);
      if (exchange.definition.id === 'Secret')
        addWarnings(exchange, 'key-kept', retiredKeyWarnings(next, old));
      others = [...(alongside?.(old) ?? []), ...growthCharges(exchange, old, next)];
    } catch (error) {
      if (caughtUp !== undefined) throw error;
      caughtUp = await catchUp(exchange);
      continue;
    }
    await exchange.pause?.();
    if (unchanged(exchange, old, next) && !isFinished(exchange.definition.id, next)) {
      if (caughtUp !== undefined && (dryRun || (await commitUnchanged(exchange, old))))
        return { object: old, removed: false };
      caughtUp = await catchUp(exchange);
      continue;
    }
    const changed = await writeChange(exchange, old, next, others, { dryRun, isRemoval });
    if (changed !== undefined) return changed;
    // Throws if the whole request must be restarted.
    caughtUp = await catchUp(exchange);
    if (!retries) break;
  }
  throw conflict(namesOf(exchange), exchange.route.name);
}
