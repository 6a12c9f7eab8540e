// The holder pod, which makes a node mount a claim that no other pod uses, for a backup, a restore or a move. Pure.

import type { Pod, ResourceRequirements } from 'kubernetes-types/core/v1.d.ts';
import { BUILT_IN_IMAGE } from '../images/built-in-image.ts';

export interface Holder {
  readonly name: string;
  readonly namespace: string;
  readonly claim: string;
  readonly isReadOnly: boolean;
  /** The node to run the pod on; if undefined, the scheduler chooses. */
  readonly node: string | undefined;
  /** The claim gets its volume on the node of this pod, so the application's pods must be able to run there too. */
  readonly isFirstConsumer?: boolean;
  /** Claims that pods need together with this one. The scheduler then chooses a node that has their volumes. */
  readonly companions?: readonly string[];
  readonly resources?: ResourceRequirements;
}

/** A holder pod that a killed command left behind ends after this time. */
const LIFETIME_SECONDS = 7 * 86_400;

/** Meets the Pod Security level `restricted`, and needs neither a registry nor the network. */
export const holderPod = (holder: Holder): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: holder.name, namespace: holder.namespace },
  spec: {
    ...(holder.node !== undefined && { nodeName: holder.node }),
    activeDeadlineSeconds: LIFETIME_SECONDS,
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    tolerations: holder.isFirstConsumer === true ? [] : [{ operator: 'Exists' }],
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65_534,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    // No volumeMounts: the process driver would give the files to the container's user.
    containers: [
      {
        name: 'main',
        image: BUILT_IN_IMAGE,
        imagePullPolicy: 'Never',
        command: ['sleep', String(LIFETIME_SECONDS)],
        resources: holder.resources ?? {},
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      },
    ],
    volumes: [
      {
        name: 'data',
        persistentVolumeClaim: { claimName: holder.claim, readOnly: holder.isReadOnly },
      },
      ...(holder.companions ?? []).map((claimName, index) => ({
        name: `companion-${index}`,
        persistentVolumeClaim: { claimName, readOnly: holder.isReadOnly },
      })),
    ],
  },
});
