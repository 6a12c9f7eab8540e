// The doctor reports a log export that fails, and an engine that cannot use the zone's images.

import type { Check } from '../../../../actors/node/health/examination.ts';
import assert from 'node:assert/strict';
import { imageSharingCheck } from '../../../../actors/node/health/checks/image-sharing-check.ts';
import { logCheck } from '../../../../actors/node/health/checks/log-check.ts';

const findings = (check: Check, machine: object): readonly string[] => {
  const peers = [{ name: 'one', machine }, { name: 'two', machine: {} }, { name: 'three' }];
  return check({ peers } as unknown as Parameters<Check>[0]).map(
    ({ severity, sentence }) => `${severity}: ${sentence}`,
  );
};

describe('the doctor', () => {
  it('names the machine whose logs do not reach Loki, and why', () => {
    assert.deepEqual(findings(logCheck, { logExport: 'Loki is down' }), [
      'fault: on one, Loki is down',
    ]);
  });

  it('names the machine whose engine does not pull from its peer, and why', () => {
    assert.match(
      findings(imageSharingCheck, { imageSharing: 'it is CRI-O' }).join(),
      /^note: one gets no images .*: it is CRI-O$/,
    );
  });
});
