// The fields that commands read from objects of mixed kinds, with the server's types.

import type {
  DaemonSetStatus,
  DeploymentSpec,
  DeploymentStatus,
  StatefulSetStatus,
} from 'kubernetes-types/apps/v1.d.ts';
import type { LeaseSpec } from 'kubernetes-types/coordination/v1.d.ts';
import type { PodSpec, PodStatus, ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import type { Condition } from 'kubernetes-types/meta/v1.d.ts';
import type { PlacementSpec } from '../../actors/index.ts';

type OtherFields = Readonly<Record<string, unknown>>;

export type CommonSpec = OtherFields &
  Pick<DeploymentSpec, 'replicas' | 'strategy'> &
  Pick<PodSpec, 'nodeName' | 'volumes'> &
  Pick<ServiceSpec, 'type'> &
  Pick<LeaseSpec, 'holderIdentity'> &
  Pick<PlacementSpec, 'zones'>;

type CommonCondition = Pick<Condition, 'type' | 'status'> & Partial<Condition>;

export type CommonStatus = OtherFields &
  Partial<Omit<DeploymentStatus, 'conditions'> & Omit<DaemonSetStatus, 'conditions'>> &
  Pick<StatefulSetStatus, 'currentRevision' | 'updateRevision'> &
  Pick<PodStatus, 'phase'> & { readonly conditions?: CommonCondition[] };

export const hasCondition = (
  { status }: { readonly status?: { readonly conditions?: readonly CommonCondition[] } },
  type: string,
): boolean =>
  status?.conditions?.some(
    (condition) => condition.type === type && condition.status === 'True',
  ) === true;
