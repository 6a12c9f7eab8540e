// The annotation by which a pod with a TCP readiness probe is ready only once it has answered an HTTP request. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';

/** The host and the path of that request, as in `shop.example.org/api`. */
export const READY_ON_RESPONSE = 'skein.dev/ready-on-response';

/** The request as it is sent; undefined without a valid annotation. */
export function firstRequestOf({ metadata }: Readonly<Pod>): string | undefined {
  const [, host, path] =
    /^([\w.-]+)(\/[!-~]*)$/.exec(metadata?.annotations?.[READY_ON_RESPONSE] ?? '') ?? [];
  return (
    host &&
    `GET ${path} HTTP/1.1\r\nHost: ${host}\r\nUser-Agent: kube-probe/skein\r\nAccept: */*\r\nConnection: close\r\n\r\n`
  );
}
