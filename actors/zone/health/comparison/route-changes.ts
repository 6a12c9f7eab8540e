// The recorded changes that may keep visitors from a Service. Pure.

import { readableChanges } from '../../../objects/history/change-history.ts';
import type { RecordedChange } from '../../../objects/history/change.ts';
import { MINUTE_MS, type Observations, type Onset, subjectOf } from '../symptoms/symptom.ts';
import type { Subject } from '../../../objects/health/finding.ts';

/** A rollout, or the update of a mounted file, takes effect within this time. */
const EFFECT_MS = 2 * MINUTE_MS;
const REROUTED_MS = 25 * MINUTE_MS;

export const isRoute = (kind: string): boolean => /^(Ingress|Gateway|\w+Route)$/.test(kind);

export const reroutes = ({ kind, action, fields }: RecordedChange): boolean =>
  isRoute(kind) &&
  (action === 'deleted' || fields.some(({ field }) => !field.startsWith('annotations.')));

/** The changes of all kinds that were made shortly before the onset. They decide a verdict, and must not be shown. */
export const recentChanges = (
  { records, view }: Pick<Observations, 'records' | 'view'>,
  namespace: string,
  { earliestMs, latestMs }: Onset,
): readonly RecordedChange[] =>
  readableChanges(records, view, namespace, () => true).filter(
    ({ time }) => Date.parse(time) >= earliestMs - EFFECT_MS && Date.parse(time) <= latestMs,
  );

/** The Services of the namespaces in which a route has changed lately. `namespace` limits them unless it is empty. */
export function reroutedServices(seen: Observations, namespace: string): readonly Subject[] {
  const { view, nowMs } = seen;
  const lately = { earliestMs: nowMs - REROUTED_MS, latestMs: nowMs };
  return (
    namespace === '' ? view.list('Namespace').map(({ metadata }) => metadata.name) : [namespace]
  )
    .filter((one) => recentChanges(seen, one, lately).some(reroutes))
    .flatMap((one) => view.list('Service', one).map((service) => subjectOf('Service', service)));
}

/** The namespace whose route has served this host until a recorded change, or else the last to delete a route. May be empty. */
export function formerNamespaceOf(host: string, seen: Observations): string {
  const lately = { earliestMs: seen.nowMs - REROUTED_MS, latestMs: seen.nowMs };
  const changes = seen.view
    .list('Namespace')
    .flatMap(({ metadata: { name } }) =>
      recentChanges(seen, name, lately)
        .filter(reroutes)
        .map((change) => ({ ...change, namespace: name })),
    )
    .sort((a, b) => b.time.localeCompare(a.time));
  const renamed = changes.find(({ fields }) =>
    fields.some(({ before }) => before?.split(' ').includes(host)),
  );
  return (renamed ?? changes.find(({ action }) => action === 'deleted'))?.namespace ?? '';
}
