// The claims in a ServiceAccount's token, signed by the zone and checked against the objects they name.

import type { Result } from '../../../runtime/index.ts';

/** The default issuer and audience of such tokens, as in Kubernetes. */
export const ACCOUNT_ISSUER = 'https://kubernetes.default.svc.cluster.local';

/** Tokens are signed with ES256. Those that were issued at format level 1 have EdDSA, and are valid until they expire. */
export type AccountAlgorithm = 'ES256' | 'EdDSA';

/**
 * The id of a key, in tokens and in the published key set. `generation` counts how often the cluster's authority was
 * replaced.
 */
export const keyIdOf = (algorithm: AccountAlgorithm, generation = 0): string =>
  `skein-${algorithm === 'EdDSA' ? 1 : 2}${generation === 0 ? '' : `.${generation}`}`;

/** The field of a token in which Kubernetes keeps its own claims. */
export const PRIVATE_CLAIMS = 'kubernetes.io';

export interface ClaimedObject {
  readonly name: string;
  readonly uid: string;
}

/** The claims of a JWT; times are Unix seconds. */
export interface AccountClaims {
  readonly iss: string;
  /** `system:serviceaccount:NAMESPACE:NAME`. */
  readonly sub: string;
  readonly aud: readonly string[];
  readonly iat: number;
  readonly nbf: number;
  readonly exp: number;
  /** Unique for each token. */
  readonly jti: string;
  readonly [PRIVATE_CLAIMS]: {
    readonly namespace: string;
    readonly serviceaccount: ClaimedObject;
    /** The token becomes invalid when this pod is deleted. */
    readonly pod?: ClaimedObject;
    /** The token becomes invalid when this secret is deleted. */
    readonly secret?: ClaimedObject;
    /** The token becomes invalid when this node is deleted. */
    readonly node?: ClaimedObject;
  };
}

/** The start of an account's user name; NAMESPACE:NAME follows. */
export const ACCOUNT_PREFIX = 'system:serviceaccount:';

export interface TokenTerms {
  readonly namespace: string;
  readonly account: ClaimedObject;
  /** The token's audiences; empty for this cluster's API server. */
  readonly audiences: readonly string[];
  readonly nowSeconds: number;
  readonly seconds: number;
  /** Unique for each token. */
  readonly id: string;
  /** The objects whose deletion makes the token invalid. */
  readonly bound: Pick<AccountClaims[typeof PRIVATE_CLAIMS], 'node' | 'pod' | 'secret'>;
}

/** The claims of a token that is valid from now on. */
export const accountClaims = (terms: TokenTerms): AccountClaims => ({
  iss: ACCOUNT_ISSUER,
  sub: `${ACCOUNT_PREFIX}${terms.namespace}:${terms.account.name}`,
  aud: terms.audiences.length === 0 ? [ACCOUNT_ISSUER] : terms.audiences,
  iat: terms.nowSeconds,
  nbf: terms.nowSeconds,
  exp: terms.nowSeconds + terms.seconds,
  jti: terms.id,
  [PRIVATE_CLAIMS]: {
    namespace: terms.namespace,
    serviceaccount: terms.account,
    ...terms.bound,
  },
});

/** An elliptic curve key in the format of JSON Web Keys, in base64url. */
export interface PublicPoint {
  readonly x: string;
  readonly y: string;
}

/** A public key in the format of JSON Web Keys. */
export type AccountKey = Readonly<Record<'alg' | 'crv' | 'kid' | 'kty' | 'x', string>> & {
  readonly y?: string;
};

export const openAccountKey = (point: PublicPoint, generation = 0): AccountKey => ({
  kty: 'EC',
  kid: keyIdOf('ES256', generation),
  alg: 'ES256',
  crv: 'P-256',
  ...point,
});

/** The JSON Web Key of a 32-byte Ed25519 public key. */
export const ownAccountKey = (publicKey: Uint8Array, generation = 0): AccountKey => ({
  kty: 'OKP',
  kid: keyIdOf('EdDSA', generation),
  alg: 'EdDSA',
  crv: 'Ed25519',
  x: Buffer.from(publicKey).toString('base64url'),
});

/**
 * Signs and verifies ServiceAccount tokens. After reading a token, the caller must still check that its objects exist.
 */
export interface AccountTokens {
  /** Signs a token. `proof` is the bearer token of the requesting user. Errors: unavailable, forbidden. */
  readonly sign: (claims: AccountClaims, proof?: string) => Promise<Result<string>>;
  /** Undefined when this cluster did not sign the token, or when it is not valid now. */
  readonly read: (token: string) => AccountClaims | undefined;
  /** All verification keys. */
  readonly keys: () => readonly AccountKey[];
  /** Whether the authority that has signed the token is being replaced. Default: no. */
  readonly isAgeing?: (token: string) => boolean;
}
