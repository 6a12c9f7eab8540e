// The types of ClusterTrustBundle and PodCertificateRequest, which the published declarations do not have yet.

import type { Volume, VolumeProjection } from 'kubernetes-types/core/v1.d.ts';
import type { Condition, ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

export interface ClusterTrustBundle {
  readonly apiVersion?: 'certificates.k8s.io/v1';
  readonly kind?: 'ClusterTrustBundle';
  metadata?: ObjectMeta;
  spec?: { signerName?: string; trustBundle: string };
}

export interface PodCertificateRequest {
  readonly apiVersion?: 'certificates.k8s.io/v1';
  readonly kind?: 'PodCertificateRequest';
  metadata?: ObjectMeta;
  spec?: {
    signerName: string;
    podName: string;
    podUID: string;
    serviceAccountName: string;
    serviceAccountUID: string;
    nodeName: string;
    nodeUID: string;
    maxExpirationSeconds?: number;
    /** DER, in base64. It carries the public key, and proves that the requester has the private key. */
    stubPKCS10Request: string;
    unverifiedUserAnnotations?: Record<string, string>;
  };
  status?: {
    conditions?: Condition[];
    certificateChain?: string;
    notBefore?: string;
    beginRefreshAt?: string;
    notAfter?: string;
  };
}

export const KEY_TYPES = [
  'RSA3072',
  'RSA4096',
  'ECDSAP256',
  'ECDSAP384',
  'ECDSAP521',
  'ED25519',
] as const;
export type KeyType = (typeof KEY_TYPES)[number];

/** A key and a certificate that are projected into a pod as files. */
export interface PodCertificateProjection {
  signerName: string;
  keyType: KeyType;
  maxExpirationSeconds?: number;
  userAnnotations?: Record<string, string>;
  /** The path of a single file with both key and certificate. */
  credentialBundlePath?: string;
  keyPath?: string;
  certificateChainPath?: string;
}

export const CERTIFICATE_PATHS = [
  'credentialBundlePath',
  'keyPath',
  'certificateChainPath',
] as const;

export interface ProjectedSource extends VolumeProjection {
  podCertificate?: PodCertificateProjection;
}

/** The sources of all projected volumes in the list. */
export const projectedSources = (volumes: readonly Volume[] = []): readonly ProjectedSource[] =>
  volumes.flatMap(({ projected }) => projected?.sources ?? []);
