// Tracks the nodes on which a volume is mounted, and decides when another node may take it over. Pure.
//
// A machine may still be flushing data that killed processes have left. So a single-node volume moves to the next node
// only when the previous one has unmounted it, or has certainly stopped writing.

import type { PersistentVolume } from 'kubernetes-types/core/v1.d.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import { MOUNTED_ON } from '../../kinds/core/volume-rules.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';

type StorageVolume = Stored<'PersistentVolume'>;

/**
 * The CSIDriver annotation that is `"true"` if its volumes accept no more writes from a machine that was detached or
 * that the zone has given up on.
 */
export const ENDS_WRITES = 'skein.dev/ends-writes';

/** The taint with which operators and tools declare that a machine is powered off. */
export const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

/**
 * The volume annotation with which operators declare that machines whose Node is gone are powered off. Names are
 * separated by commas.
 */
const MACHINE_OFF = 'skein.dev/machine-off';

const namesIn = ({ metadata }: PersistentVolume, annotation: string): readonly string[] =>
  (metadata?.annotations?.[annotation] ?? '').split(',').filter((name) => name !== '');

export const holdersOf = (volume: PersistentVolume): readonly string[] =>
  namesIn(volume, MOUNTED_ON);

/**
 * Sets the nodes that have the volume mounted. Clears earlier declarations that machines are powered off, since they
 * may be running again.
 */
export function withHolders(volume: StorageVolume, nodes: readonly string[]): StorageVolume {
  const {
    [MOUNTED_ON]: _before,
    [MACHINE_OFF]: _dropped,
    ...others
  } = volume.metadata.annotations ?? {};
  const annotations = nodes.length === 0 ? others : { ...others, [MOUNTED_ON]: nodes.join() };
  return { ...volume, metadata: { ...volume.metadata, annotations } };
}

/** Whether several nodes may mount the volume at once. */
export const isForManyNodes = ({ spec }: PersistentVolume): boolean =>
  (spec?.accessModes ?? []).some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany');

/**
 * Whether the machine was declared powered off. A missing Node proves nothing: its peer may be alive, write, and
 * recreate the Node.
 */
export function isDeclaredOff(
  view: Pick<ObjectView, 'get'>,
  volume: StorageVolume,
  name: string,
): boolean {
  const node = view.get('Node', '', name);
  if (node === undefined) return namesIn(volume, MACHINE_OFF).includes(name);
  return !isNodeReady(node) && (node.spec?.taints ?? []).some(({ key }) => key === OUT_OF_SERVICE);
}

/** The instruction for declaring that a machine which has the volume mounted is powered off. */
export const declareOffInstruction = (volume: string, node: string, hasNode: boolean): string =>
  hasNode
    ? `kubectl taint nodes ${node} ${OUT_OF_SERVICE}=nodeshutdown:NoExecute`
    : `kubectl annotate --overwrite pv ${volume} ${MACHINE_OFF}=${node}`;

export const endsWrites = (driver: Stored<'CSIDriver'> | undefined): boolean =>
  driver?.metadata.annotations?.[ENDS_WRITES] === 'true';

/** Whether this node is certain to write no more to the volume, although it has not reported unmounting it. */
export function isCutOff(
  view: Pick<ObjectView, 'get'>,
  volume: StorageVolume,
  name: string,
): boolean {
  if (isDeclaredOff(view, volume, name)) return true;
  const node = view.get('Node', '', name);
  const driver = view.get('CSIDriver', '', volume.spec?.csi?.driver ?? '');
  return endsWrites(driver) && (node === undefined || !isNodeReady(node));
}

/** Why the volume cannot be mounted on `here` yet; undefined when it can. */
export function heldElsewhere(
  view: Pick<ObjectView, 'get'>,
  volume: StorageVolume,
  here: string,
): string | undefined {
  if (isForManyNodes(volume)) return undefined;
  const other = holdersOf(volume).find((name) => name !== here && !isCutOff(view, volume, name));
  if (other === undefined) return undefined;
  const name = volume.metadata.name;
  const what = `volume "${name}" is still mounted on node ${other}`;
  const node = view.get('Node', '', other);
  return node !== undefined && isNodeReady(node)
    ? `${what}: it is released once the last pod there has terminated`
    : `${what}, which is unreachable and may still write. Make sure that the machine is off, then run: ${declareOffInstruction(name, other, node !== undefined)}`;
}
