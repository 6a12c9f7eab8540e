// Writes the requests that failed at this machine's proxy into the log archive, in one log for each Service.

import { failureText } from '../../objects/ingress/failed-requests.ts';
import { localPodsByAddress } from '../../node/ingress/holds/service-readiness.ts';
import type { FailureListener } from '../../node/ingress/http-proxy.ts';
import type { LogArchive } from '../../node/logs/log-archive.ts';
import { recordOfRequests } from '../../node/logs/pod-record.ts';
import type { ObjectView } from '../../objects/objects.ts';

/** Of one Service, for each reading of the proxy. Beyond it, the lines are a sample that begins with the first. */
const LINES_LIMIT = 100;

export const createFailedRequestLog =
  (view: ObjectView, archive: Pick<LogArchive, 'addEvent' | 'remember'>): FailureListener =>
  (key, requests) => {
    const [namespace = '', services = ''] = key.split('/');
    const pods = localPodsByAddress(view, namespace, services.split(','));
    const record = recordOfRequests(namespace, services, [...pods.values()], view);
    const write = async (): Promise<void> => {
      await archive.remember(record);
      const stride = Math.ceil(requests.length / LINES_LIMIT);
      for (const request of requests.filter((_, index) => index % stride === 0)) {
        const text = failureText(request, pods.get(request.address ?? ''));
        await archive.addEvent(record, text, request.atMs + request.durationMs);
      }
    };
    // The archive's own actor reports a full disk.
    write().catch(() => undefined);
  };
