// Keeps Cluster Autoscaler from removing machines on which volumes are stored.

import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import type { Controller } from '../duties/controller.ts';

const SCALE_DOWN_DISABLED = 'cluster-autoscaler.kubernetes.io/scale-down-disabled';
/** Tells this controller's annotation from that of a user, which stays. */
const STORES_VOLUMES = 'skein.dev/stores-volumes';
const KEY = 'all';
const WRITES_LIMIT = 50;

/**
 * The machines with a copy of any volume. All copies count, because an autoscaler would remove the second before the
 * first has been replaced.
 */
export function machinesWithVolumes(view: Pick<ObjectView, 'list'>): ReadonlySet<string> {
  return new Set(
    view
      .list('PersistentVolume')
      .flatMap(({ spec }) => spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [])
      .flatMap(({ matchExpressions = [], matchFields = [] }) => [
        ...matchExpressions,
        ...matchFields,
      ])
      .filter(
        ({ key, operator }) => operator === 'In' && /(hostname|\/node|^metadata\.name)$/.test(key),
      )
      .flatMap(({ values = [] }) => values),
  );
}

/** No autoscaler knows a machine whose ID Skein has made up. */
const hasProvider = ({ spec }: Stored<'Node'>): boolean =>
  spec?.providerID !== undefined && !spec.providerID.startsWith('skein://');

function annotated(node: Stored<'Node'>, storesVolumes: boolean): readonly ObjectWrite[] {
  const {
    [SCALE_DOWN_DISABLED]: disabled,
    [STORES_VOLUMES]: marked,
    ...others
  } = node.metadata.annotations ?? {};
  if (storesVolumes ? disabled === 'true' : marked === undefined) return [];
  const annotations = storesVolumes
    ? { ...others, [SCALE_DOWN_DISABLED]: 'true', [STORES_VOLUMES]: 'true' }
    : others;
  return [
    {
      type: 'update',
      kind: 'Node',
      object: { ...node, metadata: { ...node.metadata, annotations } },
    },
  ];
}

export const volumeMachinesController: Controller = {
  name: 'volume-machines',
  writes: { Node: ['update'] },
  awaits: ['PersistentVolume'],
  kinds: ['Node', 'PersistentVolume'],
  keysOf: ({ kind, object, previous }) => {
    const stateOf = (node: typeof object): string =>
      `${(node as Stored<'Node'> | undefined)?.spec?.providerID} ${node?.metadata.annotations?.[SCALE_DOWN_DISABLED]}`;
    return kind === 'PersistentVolume' || stateOf(object) !== stateOf(previous) ? [KEY] : [];
  },
  allKeys: () => [KEY],
  reconcile: (view) => {
    const nodes = view.list('Node').filter(hasProvider);
    const storing = nodes.length === 0 ? new Set() : machinesWithVolumes(view);
    const writes = nodes.flatMap((node) => annotated(node, storing.has(node.metadata.name)));
    return { writes: writes.slice(0, WRITES_LIMIT) };
  },
};
