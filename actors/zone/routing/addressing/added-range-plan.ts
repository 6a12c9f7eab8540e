// Reconciles a ServiceCIDR that a user adds: Services get addresses from it until it is deleted. Pure.
//
//   created --> its ranges are in the record, which all machines watch
//   deleted --> closed, until the last Service with an address in it is gone --> removed from the record, and deleted

import { atRevision, prefixEnd, type StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { parseCidr } from '../../../values/cidr.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { finalizersOf, isEnding, withoutFinalizer } from '../../../objects/finalizers.ts';
import { addedRanges, addedRangesKey } from '../../../objects/routing/added-ranges.ts';
import { isInPool } from '../../../objects/routing/address-pool.ts';
import { contains, doOverlap, familyOf } from '../../../objects/routing/range-rules.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { addressKey } from '../../../objects/routing/service-addresses.ts';
import type { Moment, Plan } from '../../duties/controller.ts';

/** The same name as in Kubernetes. */
const FINALIZER = 'networking.k8s.io/service-cidr-finalizer';
const OWN = 'kubernetes';
/** The polling interval while a range is closed, because this controller is not notified when Services are deleted. */
const CHECK_INTERVAL_MS = 5_000;
/**
 * The shortest and longest prefix length. Beyond them a range has more addresses than can be used, or too few for one
 * Service.
 */
const SIZES = { IPv4: [12, 29], IPv6: [108, 125] } as const;

type Range = Stored<'ServiceCIDR'>;

const rangesOf = ({ spec }: Range): readonly string[] => spec?.cidrs ?? [];

const has = (ranges: readonly string[], address: string): boolean =>
  ranges.some((range) => contains(range, `${address}/${address.includes(':') ? 128 : 32}`));

/** Why the range cannot be used for Services, as a message that says what to do. */
function problemOf(one: Range, records: StoreView, view: ObjectView): string | undefined {
  const { services, pods, pool } = networkOf(records);
  const families = services.map(familyOf);
  for (const range of rangesOf(one)) {
    const family = familyOf(range);
    const [least, most] = SIZES[family];
    const { bits } = parseCidr(range)!;
    if (!families.includes(family)) return `this cluster has no ${family}: use ${families.join()}`;
    if (bits < least || bits > most) {
      return `${range} must have a prefix from /${least} to /${most}`;
    }
    const met = pods.find((other) => doOverlap(range, other));
    if (met !== undefined) return `${range} overlaps the pod range ${met}: choose another range`;
    // All machines would treat the range as a Service range, and could no longer reach a machine inside it.
    const isNew = addedRanges(records)[range] === undefined;
    const machine = isNew ? machineIn(view, range) : undefined;
    if (machine !== undefined)
      return `${range} contains the address of ${machine}: choose another range`;
    const taken = pool.some(
      (text) => contains(range, text) || isInPool([text], range.split('/')[0]!),
    );
    if (taken) return `${range} overlaps the address pool for load balancers: choose another range`;
  }
  return undefined;
}

const machineIn = (view: ObjectView, range: string): string | undefined =>
  view
    .list('Node')
    .find(({ status }) => status?.addresses?.some((one) => has([range], one.address)))?.metadata
    .name;

/** The allocated cluster IPs in this range that no other range contains. */
function heldIn(one: Range, others: readonly string[], records: StoreView): readonly string[] {
  const prefix = addressKey('');
  return records
    .range(prefix, prefixEnd(prefix))
    .kvs.map(({ key }) => key.slice(prefix.length))
    .filter((address) => has(rangesOf(one), address) && !has(others, address));
}

export function reconcileAddedRange(
  view: ObjectView,
  records: StoreView,
  name: string,
  { nowMs }: Moment,
): Plan {
  const all = view
    .list('ServiceCIDR')
    .filter((one) => one.metadata.name !== OWN && problemOf(one, records, view) === undefined);
  const open = all.filter((one) => !isEnding(one));
  const lasting = [...networkOf(records).services, ...open.flatMap(rangesOf)];
  const closing = all
    .filter(isEnding)
    .map((one) => ({ one, held: heldIn(one, lasting, records) }))
    .filter(({ held }) => held.length > 0);
  const wanted = Object.fromEntries([
    ...closing.flatMap(({ one }) => rangesOf(one).map((range) => [range, 'closed'])),
    ...open.flatMap((one) => rangesOf(one).map((range) => [range, 'open'])),
  ]) as Readonly<Record<string, string>>;
  const also = recordWrite(records, wanted);
  const known = view.get('ServiceCIDR', '', name);
  if (known === undefined) return { writes: [], also };
  const held = closing.find(({ one }) => one.metadata.name === name)?.held ?? [];
  if (isEnding(known) && held.length === 0) {
    const isOurs = finalizersOf(known).includes(FINALIZER);
    return { writes: isOurs ? [withoutFinalizer('ServiceCIDR', known, FINALIZER)] : [], also };
  }
  const next = shown(known, problemOf(known, records, view), held, nowMs);
  return {
    writes: sameValue(next, known) ? [] : [{ type: 'update', kind: 'ServiceCIDR', object: next }],
    also,
    ...(held.length > 0 && { requeueAfterMs: CHECK_INTERVAL_MS }),
  };
}

function recordWrite(
  records: StoreView,
  wanted: Readonly<Record<string, string>>,
): NonNullable<Plan['also']> {
  const stored = records.get(addedRangesKey);
  const value = JSON.stringify(wanted);
  if ((stored?.value ?? '{}') === value) return { compare: [], success: [] };
  return {
    compare: [atRevision(addedRangesKey, stored?.modRevision)],
    success: [{ type: 'put', key: addedRangesKey, value }],
  };
}

/** The ServiceCIDR with its status, and with the finalizer that keeps it until its Services are gone. */
function shown(
  known: Range,
  problem: string | undefined,
  held: readonly string[],
  nowMs: number,
): Range {
  const [first] = held;
  const verdict =
    problem !== undefined
      ? { status: 'False', reason: 'RangeNotUsable', message: problem }
      : first !== undefined
        ? {
            status: 'False',
            reason: 'Terminating',
            message: `Services still have addresses in this range, such as ${first}: it is deleted when the last of them is gone`,
          }
        : {
            status: 'True',
            reason: 'Served',
            message: 'Service addresses are allocated from this range',
          };
  const now = timestamp(nowMs);
  const ready = { type: 'Ready', lastTransitionTime: now, ...verdict };
  const conditions = withCondition(known.status?.conditions ?? [], ready, now);
  const finalizers = finalizersOf(known);
  const isKept = problem !== undefined || finalizers.includes(FINALIZER) || isEnding(known);
  return {
    ...known,
    metadata: { ...known.metadata, ...(!isKept && { finalizers: [...finalizers, FINALIZER] }) },
    status: { ...known.status, conditions: [...conditions] },
  };
}
