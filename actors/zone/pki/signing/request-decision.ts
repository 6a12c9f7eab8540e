// Decides whether an approved certificate signing request is signed. Pure.

import { GRANT_PREFIX } from '../../../objects/users/grants.ts';
import { MASTERS } from '../signing-rights.ts';
import type { ClientSubject } from '../x509-authority.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client';
/** Signers for kubelets, which this cluster does not have. */
const KUBELET_SIGNERS: ReadonlySet<string> = new Set([
  'kubernetes.io/kube-apiserver-client-kubelet',
  'kubernetes.io/kubelet-serving',
]);
const CLIENT_USAGE = 'client auth';
const CLIENT_USAGES: ReadonlySet<string> = new Set([
  CLIENT_USAGE,
  'digital signature',
  'key encipherment',
]);

export type SigningVerdict =
  /** The request waits for approval, is finished, or belongs to another signer. */
  | { readonly type: 'leave' }
  | { readonly type: 'fail'; readonly reason: string; readonly message: string }
  /** Without `lifeMs`, the certificate gets the authority's default lifetime. */
  | { readonly type: 'sign'; readonly request: string; readonly lifeMs: number | undefined };

const LEAVE: SigningVerdict = { type: 'leave' };

export function verdictOn({ spec, status }: Stored<'CertificateSigningRequest'>): SigningVerdict {
  const has = (type: string): boolean =>
    (status?.conditions ?? []).some((condition) => condition.type === type);
  if (spec === undefined || has('Denied') || has('Failed') || (status?.certificate ?? '') !== '') {
    return LEAVE;
  }
  const { signerName, usages = [], request, expirationSeconds } = spec;
  if (KUBELET_SIGNERS.has(signerName)) {
    const message =
      'this cluster has no kubelets: a peer gets its certificates when it joins, and renews them itself';
    return { type: 'fail', reason: 'SignerNotServed', message };
  }
  if (signerName !== CLIENT_SIGNER || !has('Approved')) return LEAVE;
  if (!usages.includes(CLIENT_USAGE) || usages.some((usage) => !CLIENT_USAGES.has(usage))) {
    const message = `invalid usage for client certificate: ${JSON.stringify(usages)}`;
    return { type: 'fail', reason: 'SignerValidationFailed', message };
  }
  const lifetimeMs = expirationSeconds === undefined ? undefined : expirationSeconds * 1_000;
  return { type: 'sign', request: Buffer.from(request, 'base64').toString(), lifeMs: lifetimeMs };
}

/** Returns why no certificate may be issued for this user; undefined when it is allowed. */
export function subjectProblem({ user, groups }: ClientSubject): string | undefined {
  if (user === '') return 'the request names no user: its subject has no common name (CN)';
  const reserved = groups.find((group) => group === MASTERS || group.startsWith(GRANT_PREFIX));
  return reserved && `use of ${CLIENT_SIGNER} signer with ${reserved} group is not allowed`;
}
