// Certificate authority rotation: computes the next step from the cluster's record, the request and the peers'
// progress. Pure.
//
//   begin --> trusted    all peers trust the new authority
//         --> signing    it signs users' certificates and tokens; this lasts until an administrator asks to finish
//         --> serving    the APIs serve certificates that it has signed
//         --> the new authority alone
//
// Each step waits until all live peers have applied the previous one, so that no peer meets a certificate that it does
// not trust yet.

import type { Authority, AuthorityKeys } from '../certificate-authority.ts';
import { isFor, isSameAuthority } from '../x509-authority.ts';
import type { ClusterRecord, PublicAuthority, RotationStep, RotationAction } from '../records.ts';

export type RotationMove =
  | { readonly type: 'begin' }
  /** The current authority's certificate expires soon, and is signed again with the same keys. */
  | { readonly type: 'prolong' }
  | { readonly type: 'step'; readonly step: RotationStep }
  | { readonly type: 'end' }
  /** The request is fulfilled, or there is no rotation to finish. */
  | { readonly type: 'forget' };

/**
 * `isTaken` says whether all live peers have applied the current step, and `isOld` whether the current authority
 * expires soon.
 */
export function nextMove(
  { next }: Pick<ClusterRecord, 'next'>,
  requested: RotationAction | undefined,
  isTaken: boolean,
  isOld = false,
): RotationMove | undefined {
  if (next === undefined) {
    if (requested === undefined) return isOld ? { type: 'prolong' } : undefined;
    return { type: requested === 'begin' ? 'begin' : 'forget' };
  }
  if (requested === 'begin') return { type: 'forget' };
  switch (next.step) {
    case 'trusted':
      return isTaken ? { type: 'step', step: 'signing' } : undefined;
    case 'signing':
      return isTaken && requested === 'finish' ? { type: 'step', step: 'serving' } : undefined;
    case 'serving':
      return isTaken ? { type: 'end' } : undefined;
  }
}

export interface Signers {
  /** Every authority whose signatures count. */
  readonly trusted: readonly PublicAuthority[];
  /** Signs certificates and tokens of users. */
  readonly users: PublicAuthority;
  /** Signs the serving certificates of the APIs. */
  readonly apis: PublicAuthority;
}

/** Memberships, including those of joining peers, are signed by the current authority until the rotation finishes. */
export function signersOf(cluster: PublicAuthority & Pick<ClusterRecord, 'next'>): Signers {
  const { next } = cluster;
  if (next === undefined) return { trusted: [cluster], users: cluster, apis: cluster };
  return {
    trusted: [cluster, next],
    users: next.step === 'trusted' ? cluster : next,
    apis: next.step === 'serving' ? next : cluster,
  };
}

/** The certificates of all trusted authorities, in PEM, for clients and servers. */
export const trustedApis = (cluster: Parameters<typeof signersOf>[0]): string =>
  signersOf(cluster)
    .trusted.map(({ apiAuthority }) => apiAuthority)
    .join('');

/**
 * Finds the private keys of a public authority among the given keys. A peer of an earlier release may have passed them
 * on with a certificate that has since been renewed.
 */
export const keysOf = (
  held: Authority | undefined,
  { apiAuthority }: PublicAuthority,
): AuthorityKeys | undefined =>
  [held, held?.next].find(
    (keys) => keys !== undefined && isSameAuthority(keys.api.certificate, apiAuthority),
  );

/**
 * The CA certificates that pods trust. They change only once the new authority signs, so that pods get the new
 * certificates and new tokens together.
 */
export const publishedApis = (cluster: Parameters<typeof signersOf>[0]): string =>
  cluster.next?.step === 'trusted' ? cluster.apiAuthority : trustedApis(cluster);

const AGEING =
  "this kubeconfig stops working when the cluster's old certificate authority is retired: print a new one with `skein kubeconfig`";

/** The warning for users whose certificate was issued by the authority with this common name. */
export const ageingWarning = (
  { next }: Pick<ClusterRecord, 'next'>,
  issuer: string,
): string | undefined =>
  next === undefined || next.step === 'trusted' || issuer === '' || isFor(next.apiAuthority, issuer)
    ? undefined
    : AGEING;

/** The record that a peer writes once it has applied a step. */
export const stepTaken = ({ membershipKey, step }: NonNullable<ClusterRecord['next']>): string =>
  `${step} ${membershipKey}`;
