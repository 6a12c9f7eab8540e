// Lists across namespaces for a user who may not list the whole cluster.

import { grantIn } from '../../actors/index.ts';
import { isForbidden } from '../shell/failure.ts';
import type { Session } from './session.ts';

/** The context's namespace, and those in which an invitation has given the user a role. */
async function ownNamespaces({ client, namespace }: Session): Promise<readonly string[]> {
  const review = await client.api.selfSubjectReviews.create({}).catch(() => undefined);
  const granted = (review?.status?.userInfo?.groups ?? []).map(
    (group) => grantIn(group)?.namespace ?? '',
  );
  return [...new Set([namespace, ...granted])].filter((one) => one !== '');
}

export interface VisibleItems<T> {
  readonly items: readonly T[];
  /** The namespaces that were listed, as `namespace shop` or `namespaces blog, shop`. Absent for the whole cluster. */
  readonly within?: string;
}

/** Calls `list` for all namespaces, which is the empty name, or else for each of the user's own. */
export async function listEverywhere<T>(
  session: Session,
  list: (namespace: string) => Promise<readonly T[]>,
): Promise<VisibleItems<T>> {
  try {
    return { items: await list('') };
  } catch (error) {
    if (!isForbidden(error)) throw error;
  }
  const names = await ownNamespaces(session);
  const results = await Promise.allSettled(names.map(list));
  const failures = results.flatMap((one): unknown[] =>
    one.status === 'rejected' ? [one.reason] : [],
  );
  const failure =
    failures.length === names.length ? failures[0] : failures.find((one) => !isForbidden(one));
  if (failure !== undefined) throw failure;
  const listed = names.filter((_name, at) => results[at]!.status === 'fulfilled').sort();
  return {
    items: results.flatMap((one) => (one.status === 'fulfilled' ? one.value : [])),
    within: `namespace${listed.length > 1 ? 's' : ''} ${listed.join(', ')}`,
  };
}
