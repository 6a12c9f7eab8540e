// Decides what a Secret of type kubernetes.io/service-account-token needs: a token, other fields, or its deletion. Pure.

import { randomUuid } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { accountClaims, PRIVATE_CLAIMS } from '../../../objects/pki/account-claims.ts';
import type { AccountClaims, AccountTokens } from '../../../objects/pki/account-claims.ts';
import {
  ACCOUNT_NAME_KEY,
  ACCOUNT_UID_KEY,
  isForSecret,
  SECRET_TOKEN_ID,
  tokenIn,
} from '../../../objects/pki/token-secret.ts';
import type { Moment } from '../../duties/controller.ts';

/** Every peer requires an expiry, so the token has one that is never reached. */
const LIFETIME_SECONDS = 100 * 365 * 24 * 3_600;

export type TokenSecretStep =
  /** The account may be created after its Secret. */
  | { readonly type: 'wait'; readonly account: string }
  | { readonly type: 'delete' }
  | { readonly type: 'keep'; readonly token: string; readonly accountUid: string }
  | { readonly type: 'sign'; readonly claims: AccountClaims; readonly accountUid: string };

export function stepFor(
  secret: Stored<'Secret'>,
  view: Pick<ObjectView, 'get'>,
  { read, isAgeing }: Pick<AccountTokens, 'read' | 'isAgeing'>,
  { nowMs, random }: Moment,
): TokenSecretStep {
  const { namespace, name, uid, annotations = {} } = secret.metadata;
  const account = annotations[ACCOUNT_NAME_KEY] ?? '';
  const accountUid = view.get('ServiceAccount', namespace, account)?.metadata.uid;
  const token = tokenIn(secret);
  const held = read(token);
  const issued = held?.[PRIVATE_CLAIMS];
  // Only a token of this very Secret proves that its account was deleted. The annotations of a copy prove nothing.
  const isOwn = held !== undefined && isForSecret(held, secret);
  if (isOwn && issued?.serviceaccount.uid !== accountUid) return { type: 'delete' };
  if (accountUid === undefined) return { type: 'wait', account };
  if (isOwn) {
    return isAgeing?.(token) === true
      ? { type: 'sign', claims: held, accountUid }
      : { type: 'keep', token, accountUid };
  }
  const claims = accountClaims({
    namespace,
    account: { name: account, uid: accountUid },
    audiences: [],
    nowSeconds: Math.floor(nowMs / 1_000),
    seconds: LIFETIME_SECONDS,
    id: `${SECRET_TOKEN_ID}${randomUuid(random)}`,
    bound: { secret: { name, uid } },
  });
  // A peer whose clock is behind must not take the token for invalid, and replace it.
  return { type: 'sign', claims: { ...claims, nbf: 0 }, accountUid };
}

const encoded = (text: string): string => Buffer.from(text).toString('base64');

/** `authority` is the API's CA certificate in PEM. */
export const filledSecret = (
  secret: Stored<'Secret'>,
  { token, accountUid, authority }: Readonly<Record<'token' | 'accountUid' | 'authority', string>>,
): Stored<'Secret'> => ({
  ...secret,
  metadata: {
    ...secret.metadata,
    annotations: { ...secret.metadata.annotations, [ACCOUNT_UID_KEY]: accountUid },
  },
  data: {
    ...secret.data,
    'ca.crt': encoded(authority),
    namespace: encoded(secret.metadata.namespace),
    token: encoded(token),
  },
});
