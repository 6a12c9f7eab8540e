// Which endpoints the name server of a zone answers with when that zone has lost its lease.

import { deepEqual } from 'node:assert/strict';
import {
  selectTargets,
  targetKey,
  type TargetHealth,
} from '../../../../actors/node/global-dns/endpoint-selection.ts';
import type { ProbeTarget } from '../../../../actors/node/global-dns/name-server.ts';

const TARGETS = ['a', 'b', 'c'].map(
  (zone, index) => ({ zone, node: zone, address: `192.0.2.${index}`, port: 443 }) as ProbeTarget,
);

/** The zones with which zone a answers. */
function answered(responding: string, isCutOff: boolean): string {
  const health = new Map(
    TARGETS.map((target) => [
      targetKey(target),
      (responding.includes(target.zone)
        ? { state: 'healthy', failures: 0 }
        : { state: 'withdrawn', why: 'timeout' }) as TargetHealth,
    ]),
  );
  const whyAvoided = (zone: string) =>
    isCutOff && zone === 'a' ? 'it has lost its lease' : undefined;
  return selectTargets(TARGETS, health, whyAvoided, isCutOff)
    .flatMap(({ zone, isAnswered }) => (isAnswered ? zone : []))
    .join('');
}

describe('a name server whose probes reach only its own zone', () => {
  it('answers with that zone alone only while the zone has its lease', () => {
    deepEqual([answered('a', false), answered('a', true), answered('ab', true)], ['a', 'abc', 'b']);
  });
});
