// The view's indexed lookups, such as by labels and selectors, equal a scan of every object, whatever changed before.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import type { Operation } from '../../../../consensus/index.ts';
import type { KindName, KubernetesObject } from '../../../../actors/kinds/kinds.ts';
import {
  matchesLabels,
  selectorOf,
  selectorOfLabels,
  type Labels,
} from '../../../../actors/kinds/values/label-selectors.ts';
import { hash32 } from '../../../../actors/kinds/values/stable-hash.ts';
import { storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { createMemoryStore } from '../memory-store.ts';

const namespaces = ['one', 'two'];
const names = ['a', 'b', 'c', 'd', 'e'];
const addresses = ['10.0.0.1', '10.0.0.2', 'None'];

const labels: fc.Arbitrary<Labels> = fc.dictionary(
  fc.constantFrom('app', 'tier'),
  fc.constantFrom('x', 'y'),
);
const selector: fc.Arbitrary<LabelSelector | undefined> = fc.option(
  fc.record({
    matchLabels: labels,
    matchExpressions: fc.array(
      fc.record({
        key: fc.constantFrom('app', 'tier'),
        operator: fc.constantFrom('In', 'NotIn', 'Exists', 'DoesNotExist'),
        values: fc.subarray(['x', 'y', 'z']),
      }),
      { maxLength: 2 },
    ),
  }),
  { nil: undefined },
);
const endpoint = fc.record({
  addresses: fc.subarray(addresses, { minLength: 1 }),
  nodeName: fc.constantFrom('n1', 'n2'),
  targetRef: fc.record({ uid: fc.constantFrom('p1', 'p2') }),
});

const contents: Readonly<Partial<Record<KindName, fc.Arbitrary<object>>>> = {
  Pod: fc.record({
    spec: fc.constant({ containers: [] }),
    status: fc.record({ phase: fc.constantFrom('Running', 'Succeeded', 'Failed') }),
  }),
  EndpointSlice: fc.record({ endpoints: fc.array(endpoint, { maxLength: 3 }) }),
  Service: fc.record({
    spec: fc.record({ selector: labels, clusterIP: fc.constantFrom(...addresses) }),
  }),
  ReplicaSet: fc.record({ spec: fc.record({ selector }, { requiredKeys: [] }) }),
  PodDisruptionBudget: fc.record({ spec: fc.record({ selector }, { requiredKeys: [] }) }),
};

const change = fc
  .record({
    kind: fc.constantFrom(...(Object.keys(contents) as KindName[])),
    namespace: fc.constantFrom(...namespaces),
    name: fc.constantFrom(...names),
    labels,
    isDeletion: fc.boolean(),
  })
  .chain(({ kind, namespace, name, labels, isDeletion }): fc.Arbitrary<Operation> => {
    const key = storeKey({ kind, namespace, name });
    const metadata = { name, namespace, labels };
    return isDeletion
      ? fc.constant({ type: 'delete' as const, key })
      : contents[kind]!.map((content) => {
          const value = JSON.stringify({ metadata, ...content });
          return { type: 'put' as const, key, value };
        });
  });

describe('the view of the objects, asked for a selection', () => {
  it('finds what a scan of every object finds, after any changes', async () => {
    await fc.assert(
      fc.property(
        fc.array(change, { minLength: 1, maxLength: 40 }),
        fc.boolean(),
        labels,
        selector,
        (changes, isFollowed, given, wanted) => {
          const store = createMemoryStore();
          const { view } = createObjects(store);
          if (isFollowed) view.watch(['Pod'], () => undefined);
          for (const one of changes) store.apply({ compare: [], success: [one] });
          const labelsOf = ({ metadata }: KubernetesObject): Labels => metadata?.labels ?? {};
          for (const namespace of namespaces) {
            for (const kind of ['Pod', 'ReplicaSet', 'EndpointSlice'] as const) {
              for (const by of [selectorOf(wanted), selectorOfLabels(given)]) {
                assert.deepEqual(
                  view.listSelected(kind, namespace, by),
                  view.list(kind, namespace).filter((one) => matchesLabels(by, labelsOf(one))),
                );
              }
            }
            assert.deepEqual(
              view.listSelecting('Service', namespace, given),
              view
                .list('Service', namespace)
                .filter(({ spec }) => matchesLabels(selectorOfLabels(spec?.selector), given)),
            );
            for (const kind of ['ReplicaSet', 'PodDisruptionBudget'] as const) {
              assert.deepEqual(
                view.listSelecting(kind, namespace, given),
                (
                  view.list(kind, namespace) as readonly { spec?: { selector?: LabelSelector } }[]
                ).filter(({ spec }) => matchesLabels(selectorOf(spec?.selector), given)),
              );
            }
          }
          assert.deepEqual(
            [...view.podsMarked('ended')],
            view.list('Pod').filter(({ status }) => status?.phase !== 'Running'),
          );
          const slices = view.list('EndpointSlice');
          const slicesWith = (
            fits: (one: (typeof slices)[number]['endpoints'][number]) => boolean,
          ) => slices.filter(({ endpoints }) => endpoints.some(fits));
          assert.deepEqual(
            view.listLeadingTo('EndpointSlice', { node: 'n1' }),
            slicesWith(({ nodeName }) => nodeName === 'n1'),
          );
          assert.deepEqual(
            view.listLeadingTo('EndpointSlice', { pod: 'p1' }),
            slicesWith(({ targetRef }) => targetRef?.uid === 'p1'),
          );
          const [address = ''] = addresses;
          assert.deepEqual(
            view.listLeadingTo('EndpointSlice', { address }),
            slicesWith((one) => one.addresses.includes(address)),
          );
          assert.deepEqual(
            view.listLeadingTo('Service', { address }),
            view.list('Service').filter(({ spec }) => spec?.clusterIP === address),
          );
        },
      ),
      { numRuns: 300 },
    );
  });

  it('tells routing targets with the same hash apart', () => {
    assert.equal(hash32('costarring'), hash32('liquid'));
    const store = createMemoryStore();
    const { view } = createObjects(store);
    const key = storeKey({ kind: 'EndpointSlice', namespace: 'one', name: 'a' });
    const value = JSON.stringify({ endpoints: [{ nodeName: 'liquid' }] });
    store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    const targets = [{ node: 'liquid' }, { node: 'costarring' }, { pod: 'liquid' }];
    assert.deepEqual(
      targets.map((target) => view.listLeadingTo('EndpointSlice', target).length),
      [1, 0, 0],
    );
  });
});
