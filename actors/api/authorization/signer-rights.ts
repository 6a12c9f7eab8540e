// Decides who may approve requests for a signer, sign for it, or attest its trust bundles: each needs a right on the
// signer's name.

import type { Requester } from '../../kinds/kind-definition.ts';
import type { KindId, KubernetesObject, ObjectTypes } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { Authorization } from './authorizer.ts';

export interface SignerWrite {
  readonly kind: KindId;
  readonly subresource: string;
  readonly next: KubernetesObject;
  /** Undefined for a new object. */
  readonly old: KubernetesObject | undefined;
}

/** The verb that this write needs on the signer (approve, sign or attest); undefined if it needs none. */
function verbOf({ kind, subresource, next, old }: SignerWrite): string | undefined {
  const changes = <K extends KindId>(
    part: (object: Readonly<ObjectTypes[K]>) => unknown,
  ): boolean =>
    old !== undefined && !sameValue(part(next as ObjectTypes[K]), part(old as ObjectTypes[K]));
  if (kind === 'CertificateSigningRequest') {
    if (subresource === 'approval') return 'approve';
    return changes<typeof kind>(({ status }) => status?.certificate) ? 'sign' : undefined;
  }
  if (kind === 'PodCertificateRequest') {
    return changes<typeof kind>(({ status }) => status ?? {}) ? 'sign' : undefined;
  }
  if (kind !== 'ClusterTrustBundle') return undefined;
  // Pods select ClusterTrustBundles by label, so a change of labels counts too.
  const isChanged = changes<typeof kind>(({ spec, metadata }) => [spec, metadata?.labels ?? {}]);
  return old === undefined || isChanged ? 'attest' : undefined;
}

/** Returns why the user may not make this write; undefined if the write is allowed or concerns no signer. */
export function refuseForSigner(
  authorization: Authorization,
  user: Requester,
  write: SignerWrite,
): string | undefined {
  const verb = verbOf(write);
  if (verb === undefined) return undefined;
  const signer = (write.next as ObjectTypes['ClusterTrustBundle']).spec?.signerName ?? '';
  if (signer === '') return undefined;
  const ofDomain = `${signer.split('/', 1)[0]}/*`;
  const isAllowed = [signer, ofDomain].some(
    (name) =>
      authorization.authorize(user, {
        type: 'resource',
        group: 'certificates.k8s.io',
        resource: 'signers',
        subresource: '',
        namespace: '',
        name,
        verb,
      }).allowed,
  );
  const action = verb === 'attest' ? 'attest for' : `${verb} requests with`;
  return isAllowed
    ? undefined
    : `user not permitted to ${action} signerName ${JSON.stringify(signer)}`;
}
