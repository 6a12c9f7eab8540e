// A signer of pods' certificates, for tests.

import type { PodCertificateRequest } from '../../../../actors/kinds/certificates/certificate-kinds.ts';
import { pemText } from '../../../../actors/kinds/certificates/pem-blocks.ts';
import { timestamp } from '../../../../actors/kinds/meta/meta.ts';
import { createApiAuthority, signClient } from '../../../../actors/zone/pki/x509-authority.ts';

export const SIGNER = 'example.com/pods';
export const HOUR_MS = 3_600_000;

export const createAuthority = (name: string) =>
  createApiAuthority(name, { notBeforeMs: 0, notAfterMs: HOUR_MS });

export const answer = (type: string) => ({
  conditions: [
    {
      type,
      status: 'True',
      reason: 'Policy',
      message: 'so it is',
      lastTransitionTime: timestamp(0),
    },
  ],
});

/** The status that issues a certificate for this request, to be renewed after half of its life. */
export async function issued(
  request: string,
  nowMs: number,
  lifeMs = HOUR_MS,
): Promise<NonNullable<PodCertificateRequest['status']>> {
  const notBeforeMs = nowMs - (nowMs % 1_000);
  const certificateChain = await signClient(
    await createAuthority('pods'),
    pemText({ type: 'CERTIFICATE REQUEST', body: request }),
    { user: 'web', groups: [] },
    { notBeforeMs, notAfterMs: notBeforeMs + lifeMs },
  );
  return {
    ...answer('Issued'),
    certificateChain,
    notBefore: timestamp(notBeforeMs),
    beginRefreshAt: timestamp(notBeforeMs + lifeMs / 2),
    notAfter: timestamp(notBeforeMs + lifeMs),
  };
}

export const requestSpec = (stubPKCS10Request: string) => ({
  signerName: SIGNER,
  podName: 'web',
  podUID: 'uid-web',
  serviceAccountName: 'default',
  serviceAccountUID: 'uid-default',
  nodeName: 'node-a',
  nodeUID: 'uid-node-a',
  stubPKCS10Request,
});

/** The certificate of an authority whose key nobody kept. */
export const AUTHORITY = pemText({
  type: 'CERTIFICATE',
  body:
    'MIIBCzCBvqADAgECAhQhhVk8uY2ySiVmvh36RvhECYCacjAFBgMrZXAwDDEKMAgGA1UEAwwBYTAe' +
    'Fw0yNjEyMjUxOTI3MTlaFw0yNjEyMjYxOTI3MTlaMAwxCjAIBgNVBAMMAWEwKjAFBgMrZXADIQBZ' +
    'kI5q+HRhbcSDN9MGViM/QWz6FvT1v0M/60PuLz6MUKMyMDAwDwYDVR0TAQH/BAUwAwEB/zAdBgNV' +
    'HQ4EFgQUIPvaOXKz6fTQdsWOEhqrYGYqryYwBQYDK2VwA0EAFHDtf080352upDYkfncbEgb6Ay0G' +
    'arS5VoFGiwV/0gxe++OGkwi5KuvzfvjtZwuaVKbUqxI6jjgCc8btDw+NDQ==',
});
