// The row filter of the Workloads page.

import { deepEqual } from 'node:assert/strict';
import { isFound } from '../../../cli/dashboard/row-filter.ts';
import { workloadsOf } from '../../../cli/dashboard/workloads.ts';

describe('finding workloads', () => {
  it('requires all words, ignoring case, and excludes those after a minus', () => {
    const metadata = (name: string, namespace: string) => ({ metadata: { name, namespace } });
    const all = [metadata('web', 'shop'), metadata('cart', 'shop'), metadata('web', 'test')];
    const workloads = workloadsOf({ pods: [], controllers: { Deployment: all } }, () => 'well');
    const found = (typed: string): readonly string[] =>
      workloads.filter((one) => isFound(one, typed)).map(({ id }) => id);
    deepEqual(found('WEB shop'), ['shop/Deployment/web']);
    deepEqual(found('shop -web'), ['shop/Deployment/cart']);
    deepEqual(found('-shop '), ['test/Deployment/web']);
  });
});
