// Publishes this node's CSI drivers in its CSINode, and their topology labels on its Node.

import type { CSINodeDriver } from 'kubernetes-types/storage/v1.d.ts';
import { failed, ok, randomUuid, SkeinError } from '../../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import type { Objects, ObjectWrite } from '../../../objects/objects.ts';
import { MADE_BY_NODE } from '../../../objects/storage/volume-attachments.ts';
import type { DriverOnNode, DriverRegister } from './csi-driver.ts';

export interface CsiNodeOptions {
  readonly nodeName: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly random: Random;
}

const entryOf = ({ name, nodeId, volumeLimit, topology }: DriverOnNode): CSINodeDriver => ({
  name,
  nodeID: nodeId,
  topologyKeys: Object.keys(topology).sort(),
  ...(volumeLimit > 0 && { allocatable: { count: volumeLimit } }),
});

export function createCsiNode({
  nodeName,
  objects,
  clock,
  random,
}: CsiNodeOptions): DriverRegister {
  const { view } = objects;
  let turn: Promise<unknown> = Promise.resolve();
  /** The drivers registered in this run of the peer. */
  const welcomed = new Map<string, DriverOnNode>();
  /** Registrations of several drivers write both the CSINode and the Node, so the writes are serialised. */
  const inTurn = (act: () => Promise<Result<void>>): Promise<Result<void>> => {
    const done = turn.then(act);
    turn = done.catch(() => undefined);
    return done;
  };
  const write = async (writes: readonly ObjectWrite[]): Promise<Result<void>> => {
    if (writes.length === 0) return ok(undefined);
    const written = await objects.write(writes);
    return written.ok ? ok(undefined) : written;
  };
  const listed = (unsorted: readonly CSINodeDriver[]): readonly ObjectWrite[] => {
    const drivers = unsorted.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const known = view.get('CSINode', '', nodeName);
    if (known === undefined) {
      if (drivers.length === 0) return [];
      const metadata = { name: nodeName, annotations: { [MADE_BY_NODE]: 'true' } };
      const object = { metadata, spec: { drivers: [...drivers] } };
      const stamp = { nowMs: clock.wallMs(), uid: randomUuid(random) };
      const prepared = prepareCreate('CSINode', object, stamp);
      if (!prepared.ok) throw new SkeinError('invalid', prepared.message);
      return [{ type: 'create', kind: 'CSINode', object: prepared.object }];
    }
    if (sameValue(known.spec?.drivers ?? [], drivers)) return [];
    const object = { ...known, spec: { drivers: [...drivers] } };
    return [{ type: 'update', kind: 'CSINode', object }];
  };
  const others = (names: readonly string[]): readonly CSINodeDriver[] =>
    (view.get('CSINode', '', nodeName)?.spec?.drivers ?? []).filter(
      ({ name }) => !names.includes(name),
    );

  return {
    welcome: (driver) =>
      inTurn(async () => {
        const node = view.get('Node', '', nodeName);
        if (node === undefined) {
          return failed(new SkeinError('unavailable', `node ${nodeName} is not registered yet`));
        }
        const placed = withLabels(node, driver);
        if (!placed.ok) return placed;
        welcomed.set(driver.name, driver);
        const drivers = [...others([driver.name]), entryOf(driver)];
        return write([...placed.value, ...listed(drivers)]);
      }),
    keepOnly: (names) =>
      inTurn(async () => {
        const node = view.get('Node', '', nodeName);
        if (node === undefined) return ok(undefined);
        const drivers = names.flatMap((name) => welcomed.get(name) ?? []);
        // The Node of a running peer may have been deleted and recreated without the labels.
        const [labels = []] = drivers
          .map((driver) => withLabels(node, driver))
          .flatMap((placed) => (placed.ok && placed.value.length > 0 ? [placed.value] : []));
        return write([...labels, ...listed(drivers.map(entryOf))]);
      }),
  };
}

/**
 * Adds the topology labels by which volumes select the nodes that can reach them. Error: invalid, if a label already
 * has another value.
 */
function withLabels(
  node: Stored<'Node'>,
  { name, topology }: DriverOnNode,
): Result<readonly ObjectWrite[]> {
  const labels = node.metadata.labels ?? {};
  const conflict = Object.entries(topology).find(
    ([key, value]) => labels[key] !== undefined && labels[key] !== value,
  );
  if (conflict !== undefined) {
    const [key, value] = conflict;
    const message = `driver ${name} reports ${key}=${value} for this node, but the node's label is ${labels[key]}: change one of them`;
    return failed(new SkeinError('invalid', message));
  }
  if (Object.keys(topology).every((key) => labels[key] !== undefined)) return ok([]);
  const metadata = { ...node.metadata, labels: { ...labels, ...topology } };
  return ok([{ type: 'update', kind: 'Node', object: { ...node, metadata } }]);
}
