// The pod that makes a move's target pull the images of the moved pods, so that their pause does not include that. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { holderPod } from '../../../objects/storage/holder-pod.ts';
import { MOVE_LABEL, type VolumeMove } from '../../../objects/storage/volume-moves.ts';

const PULL_TIMEOUT_MS = 600_000;

export const pullerName = (move: VolumeMove): string => `skein-move-${move.id}-images`;

/** Its containers run nothing. Undefined if no pod changes its machine. */
export function imagePuller(
  namespace: string,
  move: VolumeMove,
  users: readonly Stored<'Pod'>[],
): Pod | undefined {
  const specs = users.flatMap(({ spec }) =>
    (spec?.nodeName ?? move.node) === move.node ? [] : spec!,
  );
  if (specs.length === 0 || move.restore !== undefined) return undefined;
  const images = new Map(
    specs
      .flatMap(({ initContainers = [], containers }) => [...initContainers, ...containers])
      .map(({ image = '', imagePullPolicy = 'IfNotPresent' }) => [image, imagePullPolicy]),
  );
  const secrets = specs.flatMap(({ imagePullSecrets = [] }) => imagePullSecrets);
  const name = pullerName(move);
  const { spec, ...pod } = holderPod({
    name,
    namespace,
    claim: '',
    isReadOnly: true,
    node: move.node,
  });
  return {
    ...pod,
    metadata: { name, namespace, labels: { [MOVE_LABEL]: move.id } },
    spec: {
      ...spec,
      restartPolicy: 'Never',
      volumes: [],
      imagePullSecrets: [...new Map(secrets.map((one) => [one.name, one])).values()],
      containers: [...images].map(([image, imagePullPolicy], index) => ({
        ...spec!.containers[0],
        name: `image-${index}`,
        image,
        imagePullPolicy,
        command: ['/.skein-nothing'],
      })),
    },
  };
}

/** A pull that fails does not hold up the move, which has checked that the images have a source. */
export function isPulling(puller: Stored<'Pod'>, nowMs: number): boolean {
  const { containerStatuses } = puller.status ?? {};
  const ageMs = nowMs - Date.parse(puller.metadata.creationTimestamp ?? '');
  return (
    !isPodTerminal(puller) &&
    ageMs < PULL_TIMEOUT_MS &&
    (containerStatuses?.some(({ state }) => state?.waiting?.reason === 'ContainerCreating') ?? true)
  );
}
