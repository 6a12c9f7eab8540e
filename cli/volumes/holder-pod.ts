// The holder pod, which only makes a node mount a claim, and what the backup reads from pods. Pure.

import type { ApiObject } from '../watch.ts';

export interface HeldClaim {
  readonly namespace: string;
  readonly name: string;
  readonly isReadOnly: boolean;
  /** Its PersistentVolume. Without one, a volume is provisioned where the pod is scheduled. */
  readonly volumeName?: string | undefined;
}

interface ClaimVolume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
}

interface PodStatus {
  readonly phase?: string;
  readonly message?: string;
  readonly conditions?: readonly { readonly status: string; readonly message?: string }[];
}

/** A holder pod that a killed command left behind ends after this time. */
const LIFETIME_SECONDS = 7 * 86_400;

const NOTHING = { cpu: '0', memory: '0' };
export const ZERO_RESOURCES = { requests: NOTHING, limits: NOTHING };

/** Meets the Pod Security level `restricted`, and needs neither a registry nor the network. */
export const holderPod = (
  name: string,
  { name: claimName, isReadOnly: readOnly, volumeName }: HeldClaim,
  nodeName: string | undefined,
  container: { readonly image: string; readonly resources: object },
): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    nodeName,
    activeDeadlineSeconds: LIFETIME_SECONDS,
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    // A new volume must be on a node that the application's pods can use too.
    tolerations: volumeName === undefined && !readOnly ? [] : [{ operator: 'Exists' }],
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65_534,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    // No volumeMounts: the process driver would give the files to the container's user.
    containers: [
      {
        name: 'main',
        ...container,
        imagePullPolicy: 'Never',
        command: ['sleep', String(LIFETIME_SECONDS)],
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName, readOnly } }],
  },
});

/** Undefined if the pod does not use the claim. */
export const volumeNameIn = ({ spec }: ApiObject, claim: string): string | undefined =>
  ((spec?.['volumes'] ?? []) as readonly ClaimVolume[]).find(
    ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim,
  )?.name;

export const isPodActive = ({ metadata, status }: ApiObject): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.['phase'] !== 'Failed' &&
  status?.['phase'] !== 'Succeeded';

/** Why the pod is not ready; undefined if its status names no reason. */
export function podProblem(pod: ApiObject): string | undefined {
  const { message, conditions = [] } = (pod.status ?? {}) as PodStatus;
  const unmet = conditions.filter(({ status }) => status !== 'True');
  if (unmet.length === 0) return message;
  return message ?? unmet.find((one) => one.message)?.message ?? 'the pod is not ready';
}
