// The fields that only cluster administrators may set, whatever a user's role allows, because they reach beyond a namespace.

import type { PersistentVolume, Service } from 'kubernetes-types/core/v1.d.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { GRANT_KEYS, grantedTo } from '../../objects/access/namespace-grants.ts';
import { INHERITED_LEVEL, enforcedLevel } from '../../admission/machine-access/default-level.ts';
import { type Exchange, namesOf } from '../exchange.ts';
import { forbidden } from '../status.ts';
import { hasMigrated } from '../../objects/upgrade/migration.ts';
import { externalIpsMigration, whyOnlyAdministrators } from '../../objects/routing/external-ips.ts';
import { machineAccessMigration } from '../../admission/machine-access/access-migration.ts';
import { writersOf, trustCommand } from '../../admission/machine-access/trusted-writers.ts';

function whyNotNamespace(next: KubernetesObject, old?: KubernetesObject): string | undefined {
  const changed = [...GRANT_KEYS, INHERITED_LEVEL].find(
    (key) => next.metadata?.annotations?.[key] !== old?.metadata?.annotations?.[key],
  );
  if (changed !== undefined) return `only a cluster administrator may change ${changed}`;
  const isRaised = enforcedLevel(next) === 'privileged' && enforcedLevel(old) !== 'privileged';
  return isRaised
    ? 'only a cluster administrator may set the Pod Security level privileged, which lets pods control their machines'
    : undefined;
}

/** The level `baseline` allows any claim, and so the path of the volume that it is bound to. */
function whyNotVolume(next: PersistentVolume, old?: PersistentVolume): string | undefined {
  const { hostPath, local, flexVolume } = next.spec ?? {};
  return old === undefined && (hostPath ?? local ?? flexVolume) !== undefined
    ? 'only a cluster administrator, or a pod of a privileged namespace, may create a volume from a path of a machine'
    : undefined;
}

function whyNot(
  { definition, gateway, authorization, user }: Exchange,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
): string | undefined {
  const records = gateway.store.view;
  switch (definition.id) {
    case 'Service':
      return hasMigrated(records, externalIpsMigration)
        ? whyOnlyAdministrators(next as Service, old as Service | undefined)
        : undefined;
    case 'Namespace':
      return whyNotNamespace(next, old);
    case 'PersistentVolume':
      return hasMigrated(records, machineAccessMigration) &&
        !authorization.machines.isTrustedPod(user)
        ? whyNotVolume(next as PersistentVolume, old as PersistentVolume | undefined)
        : undefined;
    default:
      return undefined;
  }
}

/** Throws 403 if a user who is no cluster administrator sets such a field. */
export function checkAdministratorFields(
  exchange: Exchange,
  next: KubernetesObject,
  old?: KubernetesObject,
): void {
  const why = whyNot(exchange, next, old);
  if (why !== undefined && !exchange.authorization.mayAll(exchange.user))
    throw forbidden(namesOf(exchange), next.metadata?.name ?? '', why);
}

/** Names the users who lose their write access because the namespace becomes privileged. */
export function lockedOutWarnings(
  { definition, gateway, authorization }: Exchange,
  next: KubernetesObject,
  old?: KubernetesObject,
): readonly string[] {
  if (definition.id !== 'Namespace' || enforcedLevel(next) !== 'privileged') return [];
  if (enforcedLevel(old) === 'privileged') return [];
  const { view } = gateway.objects;
  const name = next.metadata!.name!;
  const bindings = [...view.list('ClusterRoleBinding'), ...view.list('RoleBinding', name)];
  const trusted = grantedTo(next, 'trusted-writers');
  const writers = writersOf(
    name,
    { bindings, rulesOf: authorization.roleRules },
    gateway.store.view,
  ).filter((writer) => !trusted.includes(writer));
  if (writers.length === 0) return [];
  return [
    `${writers.join(', ')} cannot write in namespace ${name} while it is privileged, except from the pods of such a namespace. To trust them with the whole cluster: ${trustCommand(next, writers)}`,
  ];
}
