// The 403 response to a forbidden request, in Kubernetes' wording.

import type { User } from '../request/api-request.ts';
import { StatusError } from '../status.ts';
import type { Attributes } from './attributes.ts';

/** Describes a request, such as `User "bob" cannot create resource "pods" in API group "" in the namespace "default"`. */
export function actionText(asked: Attributes, user: User): string {
  const subject = `User ${JSON.stringify(user.name)}`;
  if (asked.type === 'path')
    return `${subject} cannot ${asked.verb} path ${JSON.stringify(asked.path)}`;
  const { resource, subresource, group, namespace, verb } = asked;
  const what = subresource === '' ? resource : `${resource}/${subresource}`;
  const where =
    namespace === '' ? 'at the cluster scope' : `in the namespace ${JSON.stringify(namespace)}`;
  return `${subject} cannot ${verb} resource ${JSON.stringify(what)} in API group "${group}" ${where}`;
}

/** The 403 error for this request; `reason` is the authorizer's explanation. */
export function mayNot(user: User, asked: Attributes, reason = ''): StatusError {
  const message = `${actionText(asked, user)}${reason === '' ? '' : `: ${reason}`}`;
  if (asked.type === 'path') return new StatusError(403, 'Forbidden', `forbidden: ${message}`, {});
  const { resource, group, name } = asked;
  const qualified = `${resource}${group === '' ? '' : `.${group}`}`;
  const which = name === '' ? qualified : `${qualified} ${JSON.stringify(name)}`;
  const details = { name, group, kind: resource };
  return new StatusError(403, 'Forbidden', `${which} is forbidden: ${message}`, details);
}
