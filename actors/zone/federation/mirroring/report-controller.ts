// Writes this zone's reports on each spread namespace: the kinds that it mirrors, what stays here, loaded images
// and public addresses.

import { prefixEnd, watchAlways, watchPrefix } from '../../../../consensus/index.ts';
import type { Store, StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { charterKey, charterOf, spreadOf } from '../../../objects/federation/charter.ts';
import { localReport, mayStay, staysHere } from '../../../objects/federation/local-objects.ts';
import type { LocalObjects } from '../../../objects/federation/local-objects.ts';
import { kindsReport, supportedKinds } from '../../../objects/federation/optional-kinds.ts';
import {
  imagesReport,
  registriesReport,
  reportedImages,
  reportedRegistries,
  WORKLOAD_KINDS,
} from '../../../objects/federation/spread-images.ts';
import { updateRecord } from '../../../objects/federation/zone-records.ts';
import {
  addressesReport,
  listedAddresses,
  reportedAddresses,
} from '../../../objects/global-dns/public-addresses.ts';
import { imageSettings, imageSettingsKey } from '../../../objects/images/image-settings.ts';
import { LOADED_PREFIX } from '../../../objects/images/loaded-images.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { NO_PLAN, type Controller, type Plan } from '../../duties/controller.ts';
import { hasOriginals, originalsReport } from '../../../objects/federation/originals.ts';
import { ALL_COUNTS_PREFIX, originsPrefix } from '../../../objects/federation/record-prefixes.ts';
import { named } from './mirror-conflict.ts';

export const REPORTS_DUTY = 'zone-reports';

function localObjectsOf(view: ObjectView, records: StoreView, namespace: string): LocalObjects {
  const entries = view
    .kinds()
    .ids.filter(mayStay)
    .flatMap((kind) => {
      const objects: readonly KubernetesObject[] = view.list(kind, namespace);
      const staying = objects.filter((object) => staysHere(view, records, kind, object));
      const names = named(staying.map(({ metadata }) => metadata?.name ?? ''));
      return names === undefined ? [] : [[kind, names] as const];
    });
  return Object.fromEntries(entries);
}

/** The reports of a namespace that is no longer spread are deleted with its other records. */
function reconcile(view: ObjectView, records: StoreView, namespace: string): Plan {
  const self = spreadOf(records, namespace)?.self;
  if (self === undefined) return NO_PLAN;
  const kinds = [kindsReport, supportedKinds(view)] as const;
  // What stays here depends on the reported kinds, so those are written first.
  const reports = [
    kinds,
    [originalsReport, hasOriginals(records, namespace) ? { hasOriginals: true } : {}] as const,
    ...(records.get(kindsReport.key(self, namespace)) === undefined
      ? []
      : ([
          [localReport, localObjectsOf(view, records, namespace)],
          [imagesReport, reportedImages(view, records, namespace)],
          [registriesReport, reportedRegistries(view, records, namespace)],
          [addressesReport, reportedAddresses(view, namespace)],
        ] as const)),
  ];
  const success = reports.flatMap(([report, content]) =>
    updateRecord(
      records,
      report.key(self, namespace),
      Object.keys(content).length === 0 ? undefined : content,
    ),
  );
  return success.length === 0 ? NO_PLAN : { writes: [], also: { compare: [], success } };
}

/** Most changes are status updates or concern the objects of controllers, and alter no report. */
function mayAlterReport({ kind, object, previous }: ObjectChange): boolean {
  if (kind === 'ServiceAccount' || kind === 'Placement') return true;
  if (listedAddresses(kind, object).join() !== listedAddresses(kind, previous).join()) return true;
  const isWorkload = (WORKLOAD_KINDS as readonly string[]).includes(kind);
  if (!isWorkload && !mayStay(kind)) return false;
  const isOwned = [object, previous].map(
    (one) => one === undefined || controllerOf(one) !== undefined,
  );
  if (!isOwned.includes(false)) return false;
  if (isOwned.includes(true)) return true;
  return isWorkload
    ? object?.metadata.generation !== previous?.metadata.generation
    : kind === 'Endpoints' || kind === 'EndpointSlice';
}

export const reportController = (store: Pick<Store, 'view' | 'watch'>): Controller => {
  const allKeys = (): readonly string[] => Object.keys(charterOf(store.view)?.namespaces ?? {});
  return {
    name: REPORTS_DUTY,
    writes: {},
    kinds: 'all',
    keysOf: (change) => {
      const { kind, key } = change;
      const isCredentials =
        kind === 'Secret' &&
        `${key.namespace}/${key.name}` === imageSettings(store.view).credentials;
      if (kind === 'Namespace') return [key.name];
      if (kind === 'CustomResourceDefinition' || isCredentials) return allKeys();
      const isSpread = spreadOf(store.view, key.namespace) !== undefined;
      return isSpread && mayAlterReport(change) ? [key.namespace] : [];
    },
    watchRecords: (_view, concerned) => {
      const all = (): void => concerned(allKeys());
      const watch = (
        prefix: string,
        namespaceOf: (key: string, isDeleted: boolean) => string | undefined,
      ) =>
        watchAlways(store, prefix, prefixEnd(prefix), {
          events: (events) =>
            concerned(
              events.flatMap(({ type, kv }) => namespaceOf(kv.key, type === 'delete') ?? []),
            ),
          skipped: all,
        });
      const stops = [
        ...[charterKey, imageSettingsKey, LOADED_PREFIX].map((prefix) =>
          watchPrefix(store, prefix, all),
        ),
        watch(ALL_COUNTS_PREFIX, kindsReport.namespaceOf),
        // An object becomes this zone's own when its origin is deleted, and a mirror when it gets one.
        watch(originsPrefix, (at, isDeleted) => {
          const key = parseStoreKey(at.slice(originsPrefix.length));
          if (key?.kind === 'Namespace') return key.name;
          if (key === undefined || !mayStay(key.kind)) return undefined;
          const self = spreadOf(store.view, key.namespace)?.self ?? '';
          const isListed =
            localReport.read(store.view, self, key.namespace)?.[key.kind] !== undefined;
          return isDeleted || isListed ? key.namespace : undefined;
        }),
      ];
      return () => stops.forEach((stop) => stop());
    },
    allKeys,
    reconcile: (view, namespace) => reconcile(view, store.view, namespace),
  };
};
