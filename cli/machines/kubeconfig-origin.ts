// Decides whether a kubeconfig is of a Skein cluster, from the file alone. Pure.

import { X509Certificate } from 'node:crypto';
import type { PeerAccess } from '../client/kubeconfig/kubeconfig.ts';

export type Origin = 'skein' | 'other' | 'unknown';

const LOOPBACK =
  /^https?:\/\/(127\.[\d.]+|\[::1\]|localhost|0\.0\.0\.0|kubernetes\.docker\.internal)(:|$)/;

/** Every release names its CA `skein-` and the name of the cluster. */
const isSkeinAuthority = (authority: string): boolean =>
  (authority.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? []).some((pem) => {
    try {
      return /^CN=skein-/m.test(new X509Certificate(pem).subject);
    } catch {
      // A damaged certificate is nobody's.
      return false;
    }
  });

/** Under a published name, a Skein cluster has no CA of its own, like those of some hosted services. */
export function originOf({ server, authority, token = '', program }: PeerAccess): Origin {
  const isLogin = token.startsWith('skein-') || program?.args.join(' ').includes('login token');
  if (isLogin === true || isSkeinAuthority(authority ?? '')) return 'skein';
  return authority !== undefined || LOOPBACK.test(server) ? 'other' : 'unknown';
}
