// The controller that writes warnings about an admission policy's expressions into its status.

import { expressionWarnings } from '../../../admission/policies/type-checking.ts';
import { NO_PLAN, type Controller } from '../../duties/controller.ts';

const KIND = 'ValidatingAdmissionPolicy';

export const policyController: Controller = {
  name: 'policy-status',
  writes: { [KIND]: ['update-status'] },
  awaits: [KIND],
  kinds: [KIND],
  keysOf: ({ key }) => [key.name],
  allKeys: (view) => view.list(KIND).map(({ metadata }) => metadata.name),
  reconcile: (view, name) => {
    const policy = view.get(KIND, '', name);
    const generation = policy?.metadata.generation ?? 1;
    if (policy?.spec === undefined || policy.status?.observedGeneration === generation) {
      return NO_PLAN;
    }
    const found = expressionWarnings(policy.spec, view.kinds());
    const typeChecking = found.length === 0 ? {} : { expressionWarnings: [...found] };
    const status = { ...policy.status, observedGeneration: generation, typeChecking };
    return { writes: [{ type: 'update', kind: KIND, object: { ...policy, status } }] };
  },
};
