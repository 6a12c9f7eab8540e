// Finds the pods that an argument names: one pod, or the pods of a workload.

import { asFailure, isNotFound, refused, wrongUsage } from '../shell/failure.ts';
import type { Session } from '../client/session.ts';
import type { ApiObject } from '../client/watch.ts';
import { elsewhereText, findNamed } from './bare-names.ts';
import type { Stored } from '../../actors/index.ts';
import { collectionOf } from '../client/any-kind.ts';
import { hasCondition } from '../client/common-fields.ts';

interface Expression {
  readonly key: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

interface Selector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly Expression[];
}

function expressionText({ key, operator, values = [] }: Expression): string {
  switch (operator) {
    case 'In':
      return `${key} in (${values.join(',')})`;
    case 'NotIn':
      return `${key} notin (${values.join(',')})`;
    case 'Exists':
      return key;
    default:
      return `!${key}`;
  }
}

/** A label selector as text for the API's query. */
export const selectorText = ({ matchLabels = {}, matchExpressions = [] }: Selector): string =>
  [
    ...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`),
    ...matchExpressions.map(expressionText),
  ].join(',');

/** The selector of a workload or Service; undefined when it has none. */
export function podSelectorOf(object: ApiObject): string | undefined {
  const selector = object.spec?.['selector'] as Selector | undefined;
  if (selector === undefined) return undefined;
  const isService = object.kind === 'Service';
  return selectorText(isService ? { matchLabels: selector as Record<string, string> } : selector);
}

type StoredPod = Stored<'Pod'>;

const isReady = (pod: StoredPod): boolean => hasCondition(pod, 'Ready');
const isLeaving = ({ metadata }: StoredPod): boolean => metadata.deletionTimestamp !== undefined;

/** Sorts pods by usefulness: pods that are ready and not being deleted come first. */
function bestFirst(pods: readonly StoredPod[]): readonly StoredPod[] {
  const rank = (pod: StoredPod): number => (isReady(pod) ? 0 : 2) + (isLeaving(pod) ? 1 : 0);
  return [...pods].sort((a, b) => rank(a) - rank(b));
}

/** Finds the pods for `NAME`, `HOST`, `KIND/NAME` or a selector. */
export async function findPods(
  session: Session,
  target: string | undefined,
  selector: string | undefined,
): Promise<readonly StoredPod[]> {
  const { client, namespace } = session;
  const resources = await session.resources();
  const pods = resources.named('pods');
  const select = async (labelSelector: string): Promise<readonly StoredPod[]> =>
    bestFirst(await client.api.pods(namespace).list({ query: { labelSelector } }));
  if (target === undefined) return select(selector ?? '');
  const [kind, name] = target.includes('/') ? target.split('/', 2) : ['pods', target];
  if (name === undefined || name === '') {
    throw wrongUsage(`${JSON.stringify(target)} is neither a pod nor KIND/NAME.`);
  }
  const resource = resources.named(kind!);
  let object: ApiObject;
  try {
    object = await collectionOf(client, resource, namespace).get(name);
  } catch (error) {
    if (!isNotFound(error) || target.includes('/')) throw error;
    const [named] = await findNamed(session, name, namespace);
    if (named !== undefined) return findPods(session, named.target, undefined);
    const { message, status } = asFailure(error);
    throw refused(message + (await elsewhereText(session, name)), status);
  }
  if (resource === pods) return [object as object as StoredPod];
  const found = podSelectorOf({ kind: resource.kind, ...object });
  if (found === undefined) throw refused(`${target} has no pod selector.`);
  const chosen = await select(found);
  if (chosen.length === 0)
    throw refused(`${target} has no pods now.`, { code: 404, reason: 'NoPods' });
  return chosen;
}
