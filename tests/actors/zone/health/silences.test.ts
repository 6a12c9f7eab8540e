// Which alerts a silence matches, and that a machine without pods is silenced automatically.

import assert from 'node:assert/strict';
import { silencedBy, type Silence } from '../../../../actors/zone/health/silences.ts';

const lost = {
  rule: 'machine-lost',
  severity: 'warning',
  kind: 'Node',
  namespace: '',
  name: 'p3',
  machines: ['p3'],
  title: '',
} as const;
const crash = { ...lost, rule: 'crashing', kind: 'Deployment', namespace: 'shop', name: 'web' };

const silence = (given: Partial<Silence>): Silence => ({
  why: 'known',
  by: 'anna',
  setAtMs: 0,
  untilMs: 1_000,
  ...given,
});

describe('a silence', () => {
  const none = new Set<string>();
  const isSilent = (given: Partial<Silence>, of: typeof lost | typeof crash, nowMs = 0): boolean =>
    silencedBy(of, [silence(given)], none, nowMs) !== undefined;

  it('matches a rule, an object, a machine or labels, until it expires', () => {
    assert.equal(isSilent({ rule: 'machine-lost' }, lost), true);
    assert.equal(isSilent({ rule: 'machine-lost' }, crash), false);
    assert.equal(isSilent({ name: 'p3' }, crash), true);
    assert.equal(isSilent({ name: 'p4' }, crash), false);
    assert.equal(isSilent({ selector: 'namespace=shop' }, crash), true);
    assert.equal(isSilent({ selector: 'namespace=shop' }, lost), false);
    assert.equal(isSilent({}, lost, 999), true);
    assert.equal(isSilent({}, lost, 1_000), false);
  });

  it('is implied for a cordoned machine, but not for its workloads', () => {
    const withdrawn = new Set(['p3']);
    assert.match(silencedBy(lost, [], withdrawn, 0) ?? '', /^p3 is cordoned/);
    assert.equal(silencedBy(crash, [], withdrawn, 0), undefined);
    assert.equal(silencedBy({ ...lost, machines: ['p3', 'p4'] }, [], withdrawn, 0), undefined);
  });
});
