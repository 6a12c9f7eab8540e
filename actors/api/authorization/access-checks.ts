// Answers the authorization checks that CEL expressions make.

import type { CheckAccess } from '../../admission/expression-run.ts';
import type { Requester } from '../../kinds/kind-definition.ts';
import type { Authorizer } from './attributes.ts';

const accountUser = (namespace: string, name: string): Requester => ({
  name: `system:serviceaccount:${namespace}:${name}`,
  groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
});

export const answerAccess =
  (authorize: Authorizer): CheckAccess =>
  (user, { verb, serviceAccount, path, ...resource }) => {
    const subject =
      serviceAccount === undefined
        ? user
        : accountUser(serviceAccount.namespace, serviceAccount.name);
    if (path !== undefined) return authorize(subject, { type: 'path', verb, path });
    const {
      group = '',
      subresource = '',
      namespace = '',
      name = '',
      fieldSelector = '',
    } = resource;
    return authorize(subject, {
      type: 'resource',
      verb,
      group,
      resource: resource.resource ?? '',
      subresource,
      namespace,
      name,
      fieldSelector,
    });
  };
