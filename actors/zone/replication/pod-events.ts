// Reports what a controller did to pods in a single Event, so that a thousand pods do not cause a thousand Events.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { KindName, KubernetesObject } from '../../kinds/kinds.ts';
import type { Note } from '../duties/controller.ts';

/** How many pods the Event names. */
const NAMED_LIMIT = 3;

/** A list with one note such as `Created pod: web-x7x9z`; empty without pods. */
export function podsNote(
  kind: KindName,
  about: KubernetesObject,
  reason: string,
  verb: string,
  pods: readonly Pod[],
): readonly Note[] {
  if (pods.length === 0) return [];
  const named = pods.slice(0, NAMED_LIMIT).map(({ metadata }) => metadata?.name);
  const rest = pods.length > named.length ? ` and ${pods.length - named.length} more` : '';
  const noun = pods.length === 1 ? 'pod' : 'pods';
  const message = `${verb} ${noun}: ${named.join(', ')}${rest}`;
  return [{ kind, about, type: 'Normal', reason, message }];
}
