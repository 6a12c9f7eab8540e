// The status of a policy names fields that its objects do not have.

import assert from 'node:assert/strict';
import { completed } from '../../../../actors/kinds/write-preparation.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { policyController } from '../../../../actors/zone/replication/policies/policy-controller.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

describe('the status of a policy', () => {
  it('reports type-checking warnings, once for each change', async () => {
    const objects = createObjects(createMemoryStore());
    const rule = (resource: string) => ({
      operations: ['CREATE'],
      apiGroups: ['apps'],
      apiVersions: ['v1'],
      resources: [resource],
    });
    const object = completed('ValidatingAdmissionPolicy', {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingAdmissionPolicy',
      metadata: { name: 'few' },
      spec: {
        matchConstraints: { resourceRules: [rule('deployments'), rule('daemonsets')] },
        validations: [
          { expression: 'object.metadata.name.startsWith("a")' },
          { expression: 'object.spec.replicas <= 5' },
        ],
      },
    });
    await objects.write([{ type: 'create', kind: 'ValidatingAdmissionPolicy', object }]);
    const moment = { nowMs: 0, random: createSeededRandom(1) };
    const { writes } = policyController.reconcile(objects.view, 'few', moment);
    await objects.write(writes);
    const { status } = objects.view.get('ValidatingAdmissionPolicy', '', 'few')!;
    assert.equal(status?.observedGeneration, 1);
    assert.deepEqual(status.typeChecking?.expressionWarnings, [
      {
        fieldRef: 'spec.validations[1].expression',
        warning:
          "apps/v1, Kind=DaemonSet: compilation failed: ERROR: <input>:1:12: undefined field 'replicas'\n" +
          ' | object.spec.replicas <= 5\n | ...........^\n',
      },
    ]);
    assert.deepEqual(policyController.reconcile(objects.view, 'few', moment).writes, []);
  });
});
