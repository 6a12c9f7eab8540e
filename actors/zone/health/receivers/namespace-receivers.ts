// The receivers that editors add to a namespace. They get only its alerts, and use only its Secrets of one type. Pure.

import { z } from 'zod';
import {
  defineRecords,
  type RecordValue,
  type Store,
  type StoreView,
} from '../../../../consensus/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { uidOfNamespace } from '../../../objects/namespace-uid.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import type { DutyNeed } from '../../duties/duty.ts';
import { alertsPrefix, severitySchema } from '../alert.ts';
import { allowedTargetsRecord, type TargetPolicy } from './receiver-targets.ts';
import { receiverOf, type Receiver } from './receiver.ts';

export const NAMESPACE_RECEIVERS = 'namespacereceivers';
export const ALERT_SETTINGS = 'alertsettings';
/** A Secret of another type is never sent, even if it later replaces the one that the receiver names. */
export const RECEIVER_SECRET_TYPE = 'skein.dev/alert-receiver';

/** In base64. Parsing its `ca.crt` blocks the event loop. */
const SECRET_LENGTH_LIMIT = 64 << 10;

export const namespaceReceiverSpec = z.object({
  type: z.enum(['webhook', 'ntfy', 'slack', 'email', 'alertmanager', 'heartbeat']),
  url: z.string().max(2_048).exactOptional(),
  /** The name of a Secret in the same namespace. */
  secret: z.string().max(253).exactOptional(),
  severity: severitySchema.exactOptional(),
  withLogs: z.boolean().exactOptional(),
  to: z.array(z.string().max(254)).exactOptional(),
  from: z.string().max(254).exactOptional(),
});

const recordSchema = z.object({
  spec: namespaceReceiverSpec,
  namespace: z.string(),
  namespaceUid: z.string(),
  by: z.string(),
  createdAtMs: z.number(),
  /** Why the last delivery failed; empty if it succeeded. Written by the notifier. */
  failure: z.string().optional(),
});
export type NamespaceReceiver = RecordValue<typeof recordSchema>;

/** By NAMESPACE/NAME, which no AlertReceiver can be called. */
export const receiverRecords = defineRecords<NamespaceReceiver>(
  `${alertsPrefix}receivers/`,
  recordSchema,
);

type Records = Pick<StoreView, 'get' | 'range'>;

/** By NAMESPACE/NAME, without those of deleted namespaces. */
export const namespaceReceivers = (
  records: Pick<StoreView, 'range'>,
  view: Pick<ObjectView, 'get'>,
  namespace = '',
): ReadonlyMap<string, NamespaceReceiver> => {
  const under = namespace === '' ? '' : `${namespace}/`;
  return new Map(
    [...receiverRecords.list(records, under)]
      .filter(([, one]) => one.namespaceUid === uidOfNamespace(view, one.namespace))
      .map(([name, one]) => [under + name, one]),
  );
};

/** A duty is also needed once a namespace has a receiver. */
export const orNamespaceReceivers = (store: Store, need: DutyNeed): DutyNeed => ({
  exists: () => need.exists() || receiverRecords.list(store.view).size > 0,
  watch: (changed) => {
    const stops = [need.watch(changed), receiverRecords.watch(store, changed)];
    return () => stops.forEach((stop) => stop());
  },
});

export function targetPolicyOf(records: Records, view: Pick<ObjectView, 'list'>): TargetPolicy {
  const { services, pods } = networkOf(records);
  const internal = [
    ...services,
    ...pods,
    ...view.list('ServiceCIDR').flatMap(({ spec }) => spec?.cidrs ?? []),
    ...view
      .list('Node')
      .flatMap(({ status }) => (status?.addresses ?? []).map(({ address }) => address)),
    // A machine sends traffic for these addresses straight to pods.
    ...view
      .list('Service')
      .flatMap(({ spec, status }) => [
        ...(spec?.externalIPs ?? []),
        ...(status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []),
      ]),
  ];
  return { internal, allowed: allowedTargetsRecord.read(records)?.targets ?? [] };
}

/** The receiver with the settings from its Secret, and with the policy that limits its targets. */
export function restrictedReceiverOf(
  name: string,
  { spec: { secret, to = [], ...spec }, namespace }: Pick<NamespaceReceiver, 'spec' | 'namespace'>,
  records: Records,
  view: Pick<ObjectView, 'get' | 'list'>,
): Result<Receiver> {
  const found = secret === undefined ? undefined : view.get('Secret', namespace, secret);
  if (secret !== undefined && found?.type !== RECEIVER_SECRET_TYPE) {
    const why = `there is no Secret ${namespace}/${secret} of the type ${RECEIVER_SECRET_TYPE}: create it with that type`;
    return failed(new SkeinError('invalid', why));
  }
  if (Object.values(found?.data ?? {}).join('').length > SECRET_LENGTH_LIMIT) {
    return failed(
      new SkeinError(
        'invalid',
        `Secret ${namespace}/${secret} is larger than 48 KiB: remove what the receiver does not need`,
      ),
    );
  }
  const named = secret === undefined ? {} : { secret: `${namespace}/${secret}` };
  const receiver = receiverOf(
    { metadata: { name }, spec: { ...spec, ...named, to: [...to] } },
    view,
  );
  return receiver.ok ? ok({ ...receiver.value, policy: targetPolicyOf(records, view) }) : receiver;
}

/** A user writes only in the namespace of the request. The notifier may delete, and set `failure`. */
export const receiverRule = (duty: string): RecordRule => ({
  prefix: receiverRecords.prefix,
  refuse: ({ key, value, before }, { behalf }) => {
    const next = value === undefined ? undefined : receiverRecords.parse(value);
    if (behalf?.type === 'duty' && behalf.duty === duty) {
      const [old, now] = [before && receiverRecords.parse(before.value), next].map((one) =>
        JSON.stringify({ ...one, failure: undefined }),
      );
      return value === undefined || old === now ? undefined : 'only users may change receivers';
    }
    const isOwn =
      behalf?.type === 'user' &&
      behalf.action.resource === NAMESPACE_RECEIVERS &&
      key.startsWith(`${receiverRecords.prefix}${behalf.action.namespace}/`) &&
      (value === undefined || next?.namespace === behalf.action.namespace);
    return isOwn ? undefined : "only a namespace's users may write its receivers";
  },
});

export const allowedTargetsRule: RecordRule = {
  prefix: allowedTargetsRecord.key,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'user' && behalf.action.resource === ALERT_SETTINGS
      ? undefined
      : `only a request for ${ALERT_SETTINGS} may allow targets`,
};
