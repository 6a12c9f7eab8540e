// Reports to other zones how many pods serve each shared Service here, and which claims have a volume here.

import { prefixEnd } from '../../../../consensus/index.ts';
import type { Operation, Store, StoreView } from '../../../../consensus/index.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { SERVICE_LABEL, slicesOfService } from '../../../objects/routing/service-slices.ts';
import { charterKey, ownZone, sharingOf } from '../../../objects/federation/charter.ts';
import { creationOf, hasVolume, isEphemeral } from '../../../objects/federation/volume-reports.ts';
import type { VolumeReport } from '../../../objects/federation/volume-reports.ts';
import { countsPrefix } from '../../../objects/federation/zone-records.ts';
import type { ZoneCounts } from '../../../objects/federation/zone-records.ts';
import type { Controller, Plan } from '../../duties/controller.ts';
import { NO_PLAN } from '../../duties/controller.ts';

export const SERVING_DUTY = 'zone-serving';

/** The pod counts of a Service; undefined if the Service does not exist, or no other zone has it. */
function countsOf(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  namespace: string,
  name: string,
): ZoneCounts | undefined {
  const service = view.get('Service', namespace, name);
  if (service === undefined || sharingOf(records, namespace) === undefined) return undefined;
  const pods = new Map(
    slicesOfService(view, namespace, name)
      .flatMap(({ endpoints }) => endpoints)
      .map(({ targetRef, addresses, conditions }) => [
        targetRef?.uid ?? addresses[0],
        conditions?.ready !== false,
      ]),
  );
  const ready = [...pods.values()].filter(Boolean).length;
  return {
    generation: service.metadata?.generation ?? 0,
    replicas: pods.size,
    updated: pods.size,
    ready,
    available: ready,
  };
}

/** The volume report of a claim; undefined if the claim does not exist, or concerns no other zone. */
function reportOf(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  namespace: string,
  name: string,
): VolumeReport | undefined {
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  const isShared = sharingOf(records, namespace) !== undefined;
  if (claim === undefined || isEphemeral(claim) || !isShared) return undefined;
  return { created: creationOf(claim), hasVolume: hasVolume(claim) };
}

/** The key is the record's path below this zone's counts prefix: NAMESPACE/RESOURCE/NAME. */
function reconcile(view: ObjectView, records: Pick<StoreView, 'get'>, path: string): Plan {
  const [namespace = '', resource, name = ''] = path.split('/');
  const self = ownZone(records);
  // The Deployment controller writes a Deployment's counts, but misses a deletion that happens while it is not running.
  const isDeployment = resource === 'deployments';
  if (self === undefined || (isDeployment && view.get('Deployment', namespace, name)))
    return NO_PLAN;
  // Other duties write the reports about all other resources.
  if (!isDeployment && resource !== 'claims' && resource !== 'services') return NO_PLAN;
  const record = isDeployment
    ? undefined
    : (resource === 'claims' ? reportOf : countsOf)(view, records, namespace, name);
  const key = countsPrefix(self) + path;
  const value = record && JSON.stringify(record);
  if (value === records.get(key)?.value) return NO_PLAN;
  const write: Operation =
    value === undefined ? { type: 'delete', key } : { type: 'put', key, value };
  return { writes: [], also: { compare: [], success: [write] } };
}

/** All work keys, including those of namespaces that are no longer shared and of records whose objects are gone. */
function allKeys(view: ObjectView, records: StoreView): readonly string[] {
  const prefix = countsPrefix(ownZone(records) ?? '');
  return [
    ...view
      .list('Service')
      .map(({ metadata }) => `${metadata?.namespace}/services/${metadata?.name}`),
    ...view
      .list('PersistentVolumeClaim')
      .map(({ metadata }) => `${metadata?.namespace}/claims/${metadata?.name}`),
    ...records.range(prefix, prefixEnd(prefix)).kvs.map(({ key }) => key.slice(prefix.length)),
  ];
}

export const servingController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: SERVING_DUTY,
  writes: {},
  kinds: ['Service', 'EndpointSlice', 'PersistentVolumeClaim'],
  keysOf: ({ kind, key, object, previous }) => {
    const { namespace } = key;
    if (kind === 'PersistentVolumeClaim') return [`${namespace}/claims/${key.name}`];
    const service =
      kind === 'Service' ? key.name : (object ?? previous)?.metadata?.labels?.[SERVICE_LABEL];
    return service === undefined ? [] : [`${namespace}/services/${service}`];
  },
  watchRecords: (view, concerned) => {
    const all = (): void => concerned(allKeys(view, store.view));
    return watchAlways(store, charterKey, `${charterKey}\0`, { events: all, skipped: all });
  },
  allKeys: (view) => allKeys(view, store.view),
  reconcile: (view, key) => reconcile(view, store.view, key),
});
