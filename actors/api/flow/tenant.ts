// A user's tenant, for sharing budgets. A namespace's ServiceAccounts are one tenant, since a namespace can create
// more.

import { ACCOUNT_PREFIX } from '../../objects/pki/account-claims.ts';

/** `namespace NAME` for a ServiceAccount, else `user NAME`. */
export const tenantOf = (user: string): string =>
  user.startsWith(ACCOUNT_PREFIX)
    ? `namespace ${user.slice(ACCOUNT_PREFIX.length).split(':', 1)[0]!}`
    : `user ${user}`;
