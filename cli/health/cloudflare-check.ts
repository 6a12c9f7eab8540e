// Adapter: requests a URL as a visitor does, to explain the failures that Cloudflare's proxy adds in front of the cluster.

import { isIP } from 'node:net';
import type { FindingObject } from '../../actors/index.ts';
import { openExternal, type ExternalRequest } from '../../runtime/index.ts';

const RESPONSE_TIMEOUT_MS = 4_000;
/** Cloudflare's status for a certificate of the origin that it does not trust. */
const INVALID_CERTIFICATE = 526;
/** Names that no public proxy serves: single labels, and reserved or private domains. */
const NOT_PUBLIC =
  /^[^.]*$|(^|\.)(example\.(com|net|org)|example|test|invalid|localhost|local|internal|lan|home\.arpa|svc)$/;

export const isPublicSite = ({ hostname }: URL): boolean =>
  isIP(hostname) === 0 && !NOT_PUBLIC.test(hostname);

type Explanation = Pick<FindingObject['status'], 'rule' | 'title' | 'cause' | 'remedies'>;

function explain(url: URL, status: number, location: string | undefined): Explanation | undefined {
  if (status === INVALID_CERTIFICATE)
    return {
      rule: 'cloudflare-certificate',
      title: `${url.href} answers with 526 at Cloudflare`,
      cause:
        "in the mode Full (strict), Cloudflare refuses the cluster's certificate. With Always Use HTTPS, that also fails the challenge for the first one",
      remedies: [
        {
          text: 'Turn off Always Use HTTPS at Cloudflare until the certificate is issued, and retry the order: skein annotate ingress NAME acme.skein.dev/retry=$(date +%s) --overwrite',
        },
      ],
    };
  const isRedirect = status >= 300 && status < 400 && URL.canParse(location ?? '');
  if (!isRedirect || url.protocol !== 'https:' || new URL(location!).href !== url.href)
    return undefined;
  return {
    rule: 'cloudflare-loop',
    title: `${url.href} redirects to itself at Cloudflare`,
    cause:
      'in the mode Flexible, Cloudflare sends each request to the cluster over HTTP, which redirects it to HTTPS',
    remedies: [{ text: "Set Cloudflare's SSL/TLS encryption mode to Full (strict)" }],
  };
}

/** Undefined unless Cloudflare responds with such a failure. An HTTP URL is followed to its HTTPS form. */
export async function cloudflareFinding(
  given: URL,
  connection: Pick<ExternalRequest, 'ca'> = {},
): Promise<FindingObject | undefined> {
  const url = new URL(given.pathname + given.search, given.origin);
  const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
  const request = { ...connection, signal, headers: { 'user-agent': 'skein-why' } };
  const response = await openExternal(url, request).catch(() => undefined);
  const { statusCode = 0, headers } = response?.destroy() ?? {};
  if (headers?.['cf-ray'] === undefined) return undefined;
  const secure = url.href.replace(/^http:/, 'https:');
  if (secure !== url.href && headers.location === secure)
    return cloudflareFinding(new URL(secure), connection);
  const explanation = explain(url, statusCode, headers.location);
  if (explanation === undefined) return undefined;
  const subject = { kind: 'URL', namespace: '', name: url.host };
  return {
    metadata: { name: `url.${url.hostname}` },
    status: { ...explanation, subject, impact: 'outage', evidence: [], affects: [] },
  };
}
