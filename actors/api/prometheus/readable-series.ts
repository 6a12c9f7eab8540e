// Which series a user may read. Other series are never queried, so that not even their number is revealed.
//
//   series with a namespace    `get` on `pods` of metrics.k8s.io there; in all, for those of a namespace that is gone
//   other series of machines   `get` on `nodes` of metrics.k8s.io
//   series of the peers        `get` on /metrics

import type { ObjectView } from '../../objects/objects.ts';
import { NAMESPACE_UID } from '../../promql/labels.ts';
import type { Matcher } from '../../promql/matchers.ts';
import type { Authorizer } from '../authorization/attributes.ts';
import type { User } from '../request/api-request.ts';

/** The `job` label of a peer's own metrics. */
const PEERS = 'apiserver';

const is = (label: string, operator: Matcher['operator'], value: string): Matcher => ({
  label,
  operator,
  value,
});

/** A series may be read if it satisfies all matchers of at least one list. Without any list, nothing may be read. */
export type Readable = readonly (readonly Matcher[])[];

export function readableSeries(
  view: Pick<ObjectView, 'list'>,
  authorize: Authorizer,
  user: User,
): Readable {
  const mayGet = (resource: string, namespace: string): boolean =>
    authorize(user, {
      type: 'resource',
      verb: 'get',
      group: 'metrics.k8s.io',
      resource,
      subresource: '',
      namespace,
      name: '',
    }).allowed;
  const pods = mayGet('pods', '');
  const nodes = mayGet('nodes', '');
  const peers = authorize(user, { type: 'path', verb: 'get', path: '/metrics' }).allowed;
  if (pods && nodes && peers) return [[]];
  const readable: (readonly Matcher[])[] = [];
  if (pods) readable.push([is('namespace', '!=', '')]);
  else {
    const uids = view
      .list('Namespace')
      .filter(({ metadata }) => mayGet('pods', metadata.name))
      .map(({ metadata }) => metadata.uid);
    if (uids.length > 0) readable.push([is(NAMESPACE_UID, '=~', uids.join('|'))]);
  }
  if (nodes) readable.push([is('namespace', '=', ''), is('job', '!=', PEERS)]);
  if (peers) readable.push([is('namespace', '=', ''), is('job', '=', PEERS)]);
  return readable;
}
