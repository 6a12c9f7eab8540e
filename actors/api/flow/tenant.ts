// The tenant of a user, for sharing budgets: all ServiceAccounts of a namespace count as one, since it can create more.

import { ACCOUNT_PREFIX } from '../../objects/pki/account-claims.ts';

/** `namespace NAME` for a ServiceAccount, else `user NAME`. */
export const tenantOf = (user: string): string =>
  user.startsWith(ACCOUNT_PREFIX)
    ? `namespace ${user.slice(ACCOUNT_PREFIX.length).split(':', 1)[0]!}`
    : `user ${user}`;
