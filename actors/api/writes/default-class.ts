// Checks that at most one PriorityClass is the global default.

import type { PriorityClass } from 'kubernetes-types/scheduling/v1.d.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { Exchange } from '../exchange.ts';
import { namesOf } from '../exchange.ts';
import { forbidden } from '../status.ts';

/**
 * Throws 403 for a second default PriorityClass. If two are created concurrently, both stay, and the lower value wins.
 */
export function checkOnlyDefault(exchange: Exchange, next: KubernetesObject): void {
  if (exchange.definition.id !== 'PriorityClass') return;
  if ((next as PriorityClass).globalDefault !== true) return;
  const name = next.metadata?.name ?? '';
  const other = exchange.gateway.objects.view
    .list('PriorityClass')
    .find(({ metadata, globalDefault }) => globalDefault === true && metadata?.name !== name);
  if (other === undefined) return;
  const why = `PriorityClass ${other.metadata?.name} is already marked as default. Only one default can exist`;
  throw forbidden(namesOf(exchange), name, why);
}
