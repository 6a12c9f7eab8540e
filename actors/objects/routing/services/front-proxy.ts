// The Secret with the front-proxy client certificate that peers present to extension API servers. Like every Secret it
// is encrypted at rest, and every peer that can decrypt Secrets can read it.

import type { ObjectView } from '../../objects.ts';
import { isClosed } from '../../store/sealing/closed-secret.ts';
import type { Stored } from '../../../kinds/kinds.ts';

export const FRONT_PROXY = {
  namespace: 'kube-system',
  name: 'front-proxy-client',
  /** The name in the certificate. */
  user: 'front-proxy-client',
} as const;

/** The front-proxy Secret; undefined while it does not exist, or this peer cannot decrypt it. */
export function frontProxySecret(view: Pick<ObjectView, 'get'>): Stored<'Secret'> | undefined {
  const secret = view.get('Secret', FRONT_PROXY.namespace, FRONT_PROXY.name);
  return secret === undefined || isClosed(secret) ? undefined : secret;
}

const plain = (text: string | undefined): string | undefined =>
  text === undefined ? undefined : Buffer.from(text, 'base64').toString();

/** The certificate and its key (PEM). */
export function frontProxyClient(view: Pick<ObjectView, 'get'>): {
  readonly cert: string | undefined;
  readonly key: string | undefined;
} {
  const { data } = frontProxySecret(view) ?? {};
  return { cert: plain(data?.['tls.crt']), key: plain(data?.['tls.key']) };
}

/** The certificate authority (PEM) that signs front-proxy client certificates. */
export const frontProxyAuthority = (view: Pick<ObjectView, 'get'>): string | undefined =>
  plain(frontProxySecret(view)?.data?.['ca.crt']);
