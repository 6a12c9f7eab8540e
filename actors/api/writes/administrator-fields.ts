// The fields that only cluster administrators may set, whatever a user's role allows, because they reach beyond a namespace.

import type { PersistentVolume, Service } from 'kubernetes-types/core/v1.d.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { GRANT_KEYS } from '../../objects/access/namespace-grants.ts';
import {
  ENFORCE_LABEL,
  INHERITED_LEVEL,
  TEMPLATED_KINDS,
  enforcedLevel,
} from '../../admission/machine-access/default-level.ts';
import { type Exchange, namesOf } from '../exchange.ts';
import { forbidden } from '../status.ts';
import { hasMigrated } from '../../objects/upgrade/migration.ts';
import { externalIpsMigration, whyOnlyAdministrators } from '../../objects/routing/external-ips.ts';
import { machineAccessMigration } from '../../admission/machine-access/access-migration.ts';
import { whyBeyondBaseline } from '../../admission/pod-security/pod-security.ts';
import type { ObjectView } from '../../objects/objects.ts';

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

/** A label refuses only the pods. The workload would wait, and start once an administrator raised the level. */
function whyNotWorkload(
  view: Pick<ObjectView, 'get'>,
  id: KindId,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
): string | undefined {
  if (!TEMPLATED_KINDS.some((kind) => kind === id)) return undefined;
  const { namespace = '' } = next.metadata ?? {};
  const home = view.get('Namespace', '', namespace);
  const isLabelled = home?.metadata.labels?.[ENFORCE_LABEL] !== undefined;
  return isLabelled && enforcedLevel(home) !== 'privileged'
    ? whyBeyondBaseline(id, next, old, namespace)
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
      return whyNotWorkload(gateway.objects.view, definition.id, next, old);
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
