// On whose behalf a peer writes to the log: a user, a duty, the leader, the authority, or the peer itself.

import { parseJson } from '../../../runtime/index.ts';
import type { Requester } from '../../kinds/kind-definition.ts';

/** The request that a user was allowed to make, as authorizers see it. */
export interface UserAction {
  readonly verb: string;
  readonly group: string;
  /** The plural name of the resource. */
  readonly resource: string;
  /** Empty for the object itself. */
  readonly subresource: string;
  /** Empty for cluster-wide requests. */
  readonly namespace: string;
  /** Empty for a new object whose name the server may generate, and for requests about all objects. */
  readonly name: string;
}

export type Behalf =
  /** The authenticated user of a request, and what was requested. */
  | { readonly type: 'user'; readonly user: Requester; readonly action: UserAction }
  /** The holder of this duty. */
  | { readonly type: 'duty'; readonly duty: string }
  /** The leader of the zone, which writes which nodes are lost, which members have left, and what has expired. */
  | { readonly type: 'leader' }
  /** A holder of the cluster's authority, which admits new members. */
  | { readonly type: 'authority' };

/** The text that the leader's check reads. There, a user's action has its released name `deed`. */
export const formatBehalf = (behalf: Behalf): string =>
  JSON.stringify(
    behalf.type === 'user' ? { type: 'user', user: behalf.user, deed: behalf.action } : behalf,
  );

const isText = (value: unknown): value is string => typeof value === 'string';

/** Undefined for text that this version does not know. */
export function parseBehalf(text: string): Behalf | undefined {
  const parsed = parseJson(text) as Partial<Record<string, unknown>> | null | undefined;
  switch (parsed?.['type']) {
    case 'leader':
    case 'authority':
      return { type: parsed['type'] };
    case 'duty':
      return isText(parsed['duty']) ? { type: 'duty', duty: parsed['duty'] } : undefined;
    case 'user': {
      const { user, deed: action } = parsed as {
        user?: Partial<Requester>;
        deed?: Partial<UserAction>;
      };
      const isUser =
        isText(user?.name) && Array.isArray(user.groups) && user.groups.every((one) => isText(one));
      const isAction = [
        action?.verb,
        action?.group,
        action?.resource,
        action?.subresource,
        action?.namespace,
        action?.name,
      ].every((one) => isText(one));
      return isUser && isAction ? ({ type: 'user', user, action } as Behalf) : undefined;
    }
    default:
      return undefined;
  }
}
