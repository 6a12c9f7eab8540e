// One namespace can neither use up the alerts of a zone nor make them large.

import assert from 'node:assert/strict';
import { alertOf, firingKey, hasAlertCapacity } from '../../../../actors/zone/health/alert.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

describe('the capacity for alerts', () => {
  it('is reserved for other namespaces when one has filled it', () => {
    const store = createMemoryStore();
    const fire = (namespace: string, count: number): void => {
      const success = Array.from(
        { length: count },
        (_, at) =>
          ({ type: 'put', key: firingKey(`pod.${namespace}.p${at}`), value: '{}' }) as const,
      );
      store.apply({ compare: [], success });
    };
    const has = (namespace: string): boolean =>
      hasAlertCapacity(store.view, namespace, ['Job', 'Pod']);
    fire('shop-a', 499);
    assert.ok(has('shop-a'));
    fire('shop-a', 500);
    fire('shop', 9);
    assert.deepEqual([has('shop-a'), has('shop')], [false, true]);
    fire('shop', 10);
    assert.deepEqual([has('shop'), has('bank')], [false, true]);
    fire('others', 490);
    assert.ok(!has('bank'));
  });

  it('takes only the beginning of a long status message', () => {
    const thing = { kind: 'Job', namespace: 'shop', name: 'a', rule: 'failed', title: 'failed' };
    const symptom = { ...thing, severity: 'warning', why: 'x'.repeat(1e6), afterMs: 0 } as const;
    assert.equal(alertOf(symptom, 0, 0).why?.length, 2_001);
  });
});
