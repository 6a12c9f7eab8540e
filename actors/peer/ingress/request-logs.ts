// Writes the requests of this machine's proxy into the log archive: an access log and one of failures for each Service.

import { failureText } from '../../objects/ingress/failed-requests.ts';
import { localPodsByAddress } from '../../node/ingress/holds/service-readiness.ts';
import type { FailureListener } from '../../node/ingress/http-proxy.ts';
import type { LogArchive } from '../../node/logs/log-archive.ts';
import { recordOfRequests, asAccessLog, type PodRecord } from '../../node/logs/pod-record.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { type RequestListener } from '../../node/ingress/http-proxy.ts';
import { type TimedLine } from '../../node/logs/log-archive.ts';

/** Of one Service, for each reading of the proxy. Beyond it, the lines are a sample that begins with the first. */
const LINES_LIMIT = 100;

type Archive = Pick<LogArchive, 'addLines' | 'remember'>;

/** `key` is `NAMESPACE/SERVICE`. */
function serviceAt(
  view: ObjectView,
  key: string,
): readonly [PodRecord, ReadonlyMap<string, string>] {
  const [namespace = '', services = ''] = key.split('/');
  const pods = localPodsByAddress(view, namespace, services.split(','));
  return [recordOfRequests(namespace, services, [...pods.values()], view), pods];
}

function write(archive: Archive, record: PodRecord, lines: readonly TimedLine[]): void {
  archive
    .remember(record)
    .then(() => archive.addLines(record, lines))
    // The archive's own actor reports a full disk.
    .catch(() => undefined);
}

export const createFailedRequestLog =
  (view: ObjectView, archive: Archive): FailureListener =>
  (key, requests) => {
    const [record, pods] = serviceAt(view, key);
    const stride = Math.ceil(requests.length / LINES_LIMIT);
    const lines = requests
      .filter((_, index) => index % stride === 0)
      .map((request) => ({
        text: failureText(request, pods.get(request.address ?? '')),
        atMs: request.atMs + request.durationMs,
      }));
    write(archive, record, lines);
  };

/** A server that is no pod of this zone appears by its address. */
export const createAccessLog =
  (view: ObjectView, archive: Archive): RequestListener =>
  (key, requests) => {
    const [record, pods] = serviceAt(view, key);
    const lines = requests.map(({ text, address, endMs }) => ({
      text: `${text} ${pods.get(address) ?? address}`,
      atMs: endMs,
    }));
    write(archive, asAccessLog(record), lines);
  };
