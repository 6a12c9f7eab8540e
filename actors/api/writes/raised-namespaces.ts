// Checks a write that makes a namespace privileged, while others than cluster administrators may write there.

import { enforcedLevel } from '../../admission/machine-access/default-level.ts';
import {
  outsidersAmong,
  plantedWorkloads,
} from '../../admission/machine-access/planted-workloads.ts';
import { trustCommand, writersOf } from '../../admission/machine-access/trusted-writers.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { grantedTo } from '../../objects/access/namespace-grants.ts';
import { addWarnings, namesOf, type Exchange } from '../exchange.ts';
import { forbidden } from '../status.ts';

/** Names the writers who lose their access. Throws 403 if they may have left a workload that gains some. */
export function checkRaisedNamespace(
  exchange: Exchange,
  next: KubernetesObject,
  old?: KubernetesObject,
): void {
  const { definition, gateway, authorization } = exchange;
  if (definition.id !== 'Namespace' || enforcedLevel(next) !== 'privileged') return;
  if (enforcedLevel(old) === 'privileged') return;
  const { view } = gateway.objects;
  const name = next.metadata!.name!;
  const trusted = grantedTo(next, 'trusted-writers');
  const writersIn = (namespace: string): readonly string[] => {
    const local = namespace === '' ? [] : view.list('RoleBinding', namespace);
    const bindings = [...view.list('ClusterRoleBinding'), ...local];
    return writersOf(
      namespace,
      { bindings, rulesOf: authorization.roleRules },
      gateway.store.view,
    ).filter((writer) => !trusted.includes(writer));
  };
  const writers = writersIn(name);
  if (writers.length === 0) return;
  const outsiders = outsidersAmong(view, name, writersIn);
  const planted = outsiders.length === 0 ? [] : plantedWorkloads(view, name, writers);
  if (planted.length > 0)
    throw forbidden(
      namesOf(exchange),
      name,
      `this would give the machines to workloads that ${outsiders.join(', ')} may have written. Delete them first, and apply your own again afterwards: skein delete -n ${name} ${planted.join(' ')}\n` +
        `Or trust those writers with the whole cluster: ${trustCommand(next, outsiders)}`,
    );
  addWarnings(exchange, 'locked-out', [
    `${writers.join(', ')} cannot write in namespace ${name} while it is privileged, except from the pods of such a namespace. To trust them with the whole cluster: ${trustCommand(next, writers)}`,
  ]);
}
