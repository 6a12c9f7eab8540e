// Rules about ResourceClaims for devices and the pods that own them, shared by several features. Pure.

import { controllerOf } from '../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import type { ResourceClaim } from '../../kinds/resource/device-kinds.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** Protects a claim from deletion while it has devices allocated. */
export const DEVICE_FINALIZER = 'resource.kubernetes.io/delete-protection';
/** Names the entry of a pod's spec.resourceClaims that a claim was made for. */
export const POD_CLAIM_NAME = 'resource.kubernetes.io/pod-claim-name';

/** Whether the claim was made from a template for this very pod. */
export const isMadeFor = ({ metadata }: Stored<'Pod'>, claim: Readonly<ResourceClaim>): boolean =>
  controllerOf({ metadata: claim.metadata ?? {} })?.uid === metadata.uid;

/** Whether no container of the pod runs, nor ever will again. */
export const isPodDone = (pod: Stored<'Pod'>): boolean =>
  isPodTerminal(pod) ||
  (pod.metadata.deletionTimestamp !== undefined && (pod.spec?.nodeName ?? '') === '');
