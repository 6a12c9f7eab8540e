// Lets `kubectl logs job/NAME` find the pods of a Job with `jobs: anywhere` from any zone, without the context `all`.
//
// Only kubectl gets this: operators and controllers must not act on the pods of another zone. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import { isAssignable } from '../../objects/federation/job-assignments.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { ApiRequest } from '../request/api-request.ts';
import { ZONES_HEADER } from './zone-scope.ts';

const POD_READ = /^\/api\/v1\/namespaces\/([^/]+)\/pods(?:\/([^/]+)(?:\/log)?)?$/;
const UID_LABEL = 'batch.kubernetes.io/controller-uid';
/** The name of a pod begins with the name of its Job, which may be cut to this length. */
const NAME_PREFIX_LENGTH = 50;

/** The request with the scope `spread` if it reads the pods of such a Job; otherwise the same request. */
export function withJobPodScope(
  view: Pick<ObjectView, 'get' | 'list'>,
  records: Pick<StoreView, 'get'>,
  request: ApiRequest,
): ApiRequest {
  const { method, path, query, headers, isFromZone } = request;
  if (method !== 'GET' || isFromZone === true || headers[ZONES_HEADER] !== undefined)
    return request;
  if (headers['user-agent']?.startsWith('kubectl') !== true) return request;
  const [, namespace, pod] = POD_READ.exec(path) ?? [];
  if (namespace === undefined || spreadOf(records, namespace) === undefined) return request;
  if (pod !== undefined && view.get('Pod', namespace, pod) !== undefined) return request;
  const isOfJob = view.list('Job', namespace).some((job) => {
    const isNamed =
      pod === undefined
        ? query.get('labelSelector') ===
          `${UID_LABEL}=${job.spec?.selector?.matchLabels?.[UID_LABEL]}`
        : pod.startsWith(`${job.metadata.name}-`.slice(0, NAME_PREFIX_LENGTH));
    return isNamed && isAssignable(records, 'Job', job);
  });
  return isOfJob ? { ...request, headers: { ...headers, [ZONES_HEADER]: 'spread' } } : request;
}
