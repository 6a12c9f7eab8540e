import { deepEqual, equal } from 'node:assert/strict';
import {
  countsKey,
  countsOf,
  distributionKey,
  distributionOf,
  failoverStateKey,
  failoverStatesOf,
} from '../../../../actors/objects/federation/zone-records.ts';

const web = { resource: 'deployments', namespace: 'shop', name: 'web' } as const;

/** A view with these records. */
const viewOf = (records: Readonly<Record<string, unknown>>) => {
  const kvs = Object.entries(records)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => ({
      key,
      value: JSON.stringify(value),
      createRevision: 1,
      modRevision: 1,
      version: 1,
      lease: 0,
    }));
  return {
    get: (key: string) => kvs.find((kv) => kv.key === key),
    range: (from: string, end?: string) => ({
      kvs: kvs.filter(({ key }) => key >= from && (end === undefined || key < end)),
      revision: 1,
      more: false,
      count: 0,
    }),
  };
};

describe('records about other zones', () => {
  it('are kept for each workload, and for each zone', () => {
    const shares = { generation: 7, copies: { office: 12 }, standIns: { office: { paris: 12 } } };
    const counts = { generation: 7, replicas: 12, updated: 12, ready: 9, available: 9 };
    const view = viewOf({ [distributionKey(web)]: shares, [countsKey('office', web)]: counts });
    deepEqual(distributionOf(view, web), shares);
    deepEqual(countsOf(view, 'office', web), counts);
    equal(countsOf(view, 'paris', web), undefined);
    equal(distributionOf(view, { ...web, name: 'other' }), undefined);
  });

  it('name the zones that do not take full part', () => {
    const silent = { state: 'silent', sinceMs: 5, covered: 1, fellMs: [5] };
    const standings = failoverStatesOf(viewOf({ [failoverStateKey('office')]: silent }));
    deepEqual([...standings], [['office', silent]]);
  });
});
