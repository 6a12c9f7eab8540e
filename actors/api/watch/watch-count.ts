// Limits a peer's open watches and shares them between tenants: no tenant may hold more watches than are still free.

import { tenantOf } from '../flow/tenant.ts';
import { tooManyRequests } from '../status.ts';

/** The most watches on one peer. */
const WATCHES_LIMIT = 10_000;
/** How many tenants are named in a report. */
const LARGEST_COUNT = 3;

export interface WatchUse {
  readonly open: number;
  readonly limit: number;
  /** The tenants with the most watches, the largest first. */
  readonly largest: { readonly tenant: string; readonly watches: number }[];
}

export interface WatchCount {
  /** Throws 429 when this user can have no further watch. */
  readonly check: (user: string) => void;
  /** Counts a watch. Returns an idempotent function that removes the watch from the count. */
  readonly enter: (user: string) => () => void;
  readonly open: () => number;
  readonly use: () => WatchUse;
}

export function createWatchCount(limit = WATCHES_LIMIT): WatchCount {
  const byTenant = new Map<string, number>();
  let open = 0;
  return {
    check: (user) => {
      if (open >= limit) {
        throw tooManyRequests(`this peer already serves ${limit} watches: use another peer`);
      }
      const tenant = tenantOf(user);
      const held = byTenant.get(tenant) ?? 0;
      if (held < limit - open) return;
      throw tooManyRequests(
        `${tenant} already has ${held} watches at this peer; its limit is half of what others leave free of ${limit}: ` +
          'close some, or use another peer',
      );
    },
    enter: (user) => {
      const tenant = tenantOf(user);
      open++;
      byTenant.set(tenant, (byTenant.get(tenant) ?? 0) + 1);
      let isCounted = true;
      return () => {
        if (!isCounted) return;
        isCounted = false;
        open--;
        const left = byTenant.get(tenant)! - 1;
        if (left === 0) byTenant.delete(tenant);
        else byTenant.set(tenant, left);
      };
    },
    open: () => open,
    use: () => {
      const all = [...byTenant].map(([tenant, watches]) => ({
        tenant: tenant.slice(0, 256),
        watches,
      }));
      const largest = all.sort((one, other) => other.watches - one.watches).slice(0, LARGEST_COUNT);
      return { open, limit, largest };
    },
  };
}
