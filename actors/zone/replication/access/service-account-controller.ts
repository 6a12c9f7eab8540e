// The controller that gives each namespace its `default` ServiceAccount.

import { NO_PLAN, type Controller } from '../../duties/controller.ts';
import { contentPlan } from './namespace-content.ts';

const DEFAULT_ACCOUNT = 'default';

export const serviceAccountController: Controller = {
  name: 'service-account',
  writes: { ServiceAccount: ['create'] },
  kinds: ['Namespace', 'ServiceAccount'],
  keysOf: ({ kind, key }) => {
    if (kind === 'Namespace') return [key.name];
    return key.name === DEFAULT_ACCOUNT ? [key.namespace] : [];
  },
  allKeys: (view) => view.list('Namespace').map(({ metadata }) => metadata.name),
  reconcile: (view, namespace, moment) => {
    if (view.get('ServiceAccount', namespace, DEFAULT_ACCOUNT) !== undefined) return NO_PLAN;
    const given = { metadata: { name: DEFAULT_ACCOUNT, namespace } };
    return contentPlan(view, 'ServiceAccount', given, namespace, moment);
  },
};
