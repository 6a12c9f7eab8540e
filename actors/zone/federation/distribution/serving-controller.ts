// Reports to other zones which pods serve each spread Service here, and which claims have a volume here. It also gives
// aliases to the pods that other zones report.

import { prefixEnd, watchAlways } from '../../../../consensus/index.ts';
import type { Operation, Store, StoreView } from '../../../../consensus/index.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import {
  serviceOfSlice,
  servicesOfChange,
  slicesOfService,
} from '../../../objects/routing/service-slices.ts';
import { charterKey, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { listeningPortsOf } from '../../../kinds/pod/listening-ports.ts';
import { reportEndpoints } from '../../../objects/federation/endpoint-reports.ts';
import type { EndpointReport } from '../../../objects/federation/endpoint-reports.ts';
import { localSlices } from '../../../objects/federation/local-endpoints.ts';
import {
  aliasesPrefix,
  SERVING_DUTY,
  serviceOfRecord,
} from '../../../objects/federation/pod-aliases.ts';
import { creationOf, hasVolume, isEphemeral } from '../../../objects/federation/volume-reports.ts';
import type { VolumeReport } from '../../../objects/federation/volume-reports.ts';
import { replicatedClaim, primaryOf } from '../../../objects/federation/primary-record.ts';
import { countsPrefix, type ZoneCounts } from '../../../objects/federation/zone-records.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import { NO_PLAN, type Controller, type Plan } from '../../duties/controller.ts';
import { planAliases } from './pod-alias-plan.ts';

export { SERVING_DUTY };

/** The pod counts of a Service; undefined if the Service does not exist, or no other zone has it. */
function countsOf(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  namespace: string,
  name: string,
): (ZoneCounts & { readonly draining?: number; readonly endpoints?: EndpointReport }) | undefined {
  const service = view.get('Service', namespace, name);
  if (service === undefined || spreadOf(records, namespace) === undefined) return undefined;
  const slices = localSlices(view, records, service, slicesOfService(view, namespace, name));
  const pods = new Map(
    slices
      .flatMap(({ endpoints }) => endpoints)
      .map(({ targetRef, addresses, conditions }) => [targetRef?.uid ?? addresses[0], conditions]),
  );
  const ready = [...pods.values()].filter((one) => one?.ready !== false).length;
  const draining = [...pods.values()].filter((one) => one?.terminating && one.serving).length;
  return {
    generation: service.metadata.generation ?? 0,
    replicas: pods.size,
    updated: pods.size,
    ready,
    available: ready,
    ...(ready === 0 && draining > 0 && { draining }),
    endpoints: reportEndpoints(view, networkOf(records), service, slices),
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
  const isSpread = spreadOf(records, namespace) !== undefined;
  if (claim === undefined || isEphemeral(claim) || !isSpread) return undefined;
  const primary = primaryOf(records, namespace);
  const listed = replicatedClaim(primary, name);
  const isReplicated = listed !== undefined && primary?.zone === ownZone(records);
  const report = { created: creationOf(claim), ...(isReplicated && { isReplicated }) };
  if (hasVolume(claim) && (listed === undefined || isReplicated))
    return { ...report, hasVolume: true };
  // The report may outlast the record that this zone knows, so it always says which one that is.
  const known = listed ?? Object.values(primary?.claims ?? {})[0];
  return { ...report, hasVolume: false, knownVolume: known?.id ?? '' };
}

/** The key is the record's path below this zone's counts prefix: NAMESPACE/RESOURCE/NAME; or NAMESPACE/aliases/NAME. */
function reconcile(view: ObjectView, records: StoreView, path: string): Plan {
  const [namespace = '', resource, name = ''] = path.split('/');
  if (resource === 'aliases') return planAliases(view, records, namespace, name);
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

/** The work key for a Service that is given as NAMESPACE/NAME. */
const keyFor =
  (resource: 'services' | 'aliases') =>
  (service: string): string =>
    service.replace('/', `/${resource}/`);

function keysOf(change: ObjectChange, view: ObjectView, records: StoreView): readonly string[] {
  const { kind, key, object, previous } = change;
  if (kind === 'PersistentVolumeClaim') return [`${key.namespace}/claims/${key.name}`];
  if (kind !== 'Pod') {
    const services = servicesOfChange(change);
    const aliases = kind === 'Service' ? services.map(keyFor('aliases')) : [];
    return [...services.map(keyFor('services')), ...aliases];
  }
  // A pod's labels and listening ports are part of the report, and may change without a change of its slices.
  if (spreadOf(records, key.namespace) === undefined) return [];
  const [now, before] = [object, previous].map((one) => [
    one?.metadata.labels ?? null,
    listeningPortsOf((one ?? {}) as Pod),
  ]);
  if (sameJson(now!, before!)) return [];
  const pod = (object ?? previous)?.metadata.uid ?? '';
  return view
    .listLeadingTo('EndpointSlice', { pod })
    .flatMap(serviceOfSlice)
    .map(keyFor('services'));
}

/** All work keys, including those of namespaces that are no longer shared and of records whose objects are gone. */
function allKeys(view: ObjectView, records: StoreView): readonly string[] {
  const prefix = countsPrefix(ownZone(records) ?? '');
  const services = view
    .list('Service')
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  const aliased = records
    .range(aliasesPrefix, prefixEnd(aliasesPrefix))
    .kvs.map(({ key }) => key.slice(aliasesPrefix.length));
  return [
    ...services.map(keyFor('services')),
    ...[...services, ...aliased].map(keyFor('aliases')),
    ...view
      .list('PersistentVolumeClaim')
      .map(({ metadata }) => `${metadata.namespace}/claims/${metadata.name}`),
    ...records.range(prefix, prefixEnd(prefix)).kvs.map(({ key }) => key.slice(prefix.length)),
  ];
}

export const servingController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: SERVING_DUTY,
  writes: {},
  kinds: ['Service', 'EndpointSlice', 'PersistentVolumeClaim', 'Pod'],
  keysOf: (change, view) => keysOf(change, view, store.view),
  watchRecords: (view, concerned) => {
    const all = (): void => concerned(allKeys(view, store.view));
    const stops = [
      watchAlways(store, zonesPrefix, prefixEnd(zonesPrefix), {
        events: (events) => {
          if (events.some(({ kv }) => kv.key === charterKey)) return all();
          const services = events.flatMap(({ kv }) => serviceOfRecord(kv.key) ?? []);
          if (services.length > 0) concerned(services.map(keyFor('aliases')));
        },
        skipped: all,
      }),
    ];
    return () => stops.forEach((stop) => stop());
  },
  allKeys: (view) => allKeys(view, store.view),
  reconcile: (view, key) => reconcile(view, store.view, key),
});
